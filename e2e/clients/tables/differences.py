"""The known differences between Leat and DynamoDB Local. docs/lease-tables.md has their reasons."""

import re

from e2e.clients.tables.connection import Json

ACCEPTED = re.compile("reserved keyword|redundant parentheses|operator: if_not_exists, first|this way.*list_append")
DEFAULT_IS_PATH = re.compile(r"if_not_exists\([^,]+, [^:]")


def known_difference(operation: str, members: Json, ours: Json, theirs: Json) -> str:
    """`Stored` is the normalized item after a write."""
    errors, message = (ours.get("Error"), theirs.get("Error")), theirs.get("Message", "")
    actions = {update.get("Action") for update in members.get("AttributeUpdates", {}).values()}
    update, succeeded = members.get("UpdateExpression", ""), errors == (None, None)
    is_checked_late = actions or "cannot change the key" in ours.get("message", "")
    differences = {
        "Local fails internally": errors[1] == "InternalFailure",
        "Local ignores an update without Action": None in actions,
        "Local creates an item for DELETE": actions == {"DELETE"} and succeeded and not ours["Stored"],
        "Local returns whole attributes for nested updates": (
            "UPDATED" in members.get("ReturnValues", "")
            and succeeded
            and ours["Stored"] == theirs["Stored"]
            and re.search(r"[.\[]", update)
        ),
        "Local filters a scan by attributes that the index lacks": (
            operation == "Scan" and "The filter tests" in ours.get("message", "")
        ),
        "Local refuses a start key at the end of the range": (
            "does not match the range key predicate" in message
            and ours.get("Pages", [ours])[0].get("ScannedCount") == 0
        ),
        "Leat accepts an expression": ACCEPTED.search(message)
        or "does not exist in the item" in message
        and DEFAULT_IS_PATH.search(update),
        "a request has two errors": (
            set(errors) == {"ValidationException", "ResourceNotFoundException"}
            or is_checked_late
            and errors == ("ValidationException", "ConditionalCheckFailedException")
        ),
    }
    return next((name for name, applies in differences.items() if applies), "")
