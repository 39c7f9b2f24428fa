"""The servers and limits that peers.py measures."""
