"""The client of the Synap data server. Start with `Synap`, or with `AsyncSynap` for asyncio."""

from ._job_names import job_queue_of
from ._steps import Pending
from ._values import Json
from .aio._link import State
from .aio.client import AsyncSynap
from .aio.jobs import AsyncJob
from .aio.subscription import AsyncSubscription
from .aio.transaction import AsyncTransaction
from .aio.worker import AsyncWorker
from .client import Synap
from .codec import Codec
from .dead_letters import DeadEvent, DeadLetter, RedriveState
from .errors import (
    DecodeError,
    FailedCondition,
    FailedStep,
    IndeterminateError,
    InvalidRequestError,
    JobFailedError,
    JobTimeoutError,
    PermanentFailure,
    Postpone,
    RejectedError,
    ServerFaultError,
    SynapError,
    TransactionAbortedError,
    UnavailableError,
)
from .events import Event, GroupDelivery, NewEvent
from .jobs import Job, JobRun, JobSchedule, JobTick, JobType
from .kv import KeyEvent, SetResult, Taken, Versioned
from .logs import Ingested
from .presence import Joined, Left, Member
from .pubsub import Message
from .queues import Delivery, Published, StoredMessage, WaitingReason
from .rooms import EventPage, PublishedEvent
from .sorted_sets import Scored
from .subscription import Gap, Subscription
from .topics import PublishedToTopic
from .transaction import Transaction
from .worker import Worker

__all__ = [
    "AsyncJob",
    "AsyncSubscription",
    "AsyncSynap",
    "AsyncTransaction",
    "AsyncWorker",
    "Codec",
    "DeadEvent",
    "DeadLetter",
    "DecodeError",
    "Delivery",
    "Event",
    "EventPage",
    "FailedCondition",
    "FailedStep",
    "Gap",
    "GroupDelivery",
    "IndeterminateError",
    "Ingested",
    "InvalidRequestError",
    "Job",
    "JobFailedError",
    "JobRun",
    "JobSchedule",
    "JobTick",
    "JobTimeoutError",
    "JobType",
    "Joined",
    "Json",
    "KeyEvent",
    "Left",
    "Member",
    "Message",
    "NewEvent",
    "Pending",
    "PermanentFailure",
    "Postpone",
    "Published",
    "PublishedEvent",
    "PublishedToTopic",
    "RedriveState",
    "RejectedError",
    "Scored",
    "ServerFaultError",
    "SetResult",
    "State",
    "StoredMessage",
    "Subscription",
    "Synap",
    "SynapError",
    "Taken",
    "Transaction",
    "TransactionAbortedError",
    "UnavailableError",
    "Versioned",
    "WaitingReason",
    "Worker",
    "job_queue_of",
]
