"""A module that the application finds only through the option pyFiles."""

UPPER_CASE = "UPPER(page)"
