"""The names that follow from the name of a job type."""


def job_queue_of(type: str) -> str:
    """The queue of a job type. A type that begins with a hash tag, like `{shop}mail`, is in the shard of that tag."""
    return ("synap-jobs:" if type.startswith("{") else "{logs}:jobs:") + type


def direct_run_id(type: str, message_id: str) -> str:
    """The id that names a job by its message. A message that was published directly to the queue has no other."""
    return f"{type}:message:{message_id}"
