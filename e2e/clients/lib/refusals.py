"""Checks of calls that must fail."""

from botocore.exceptions import ClientError


def refused(code, call, **arguments):
    """Checks that the call fails with this AWS error, and returns its message."""
    try:
        call(**arguments)
    except ClientError as error:
        found = error.response["Error"]["Code"]
        assert found == code, f"expected {code}, found {found}: {error}"
        return error.response["Error"]["Message"]
    raise AssertionError(f"expected {code}, but the call succeeded")
