"""The methods of each family that can be steps of a transaction."""

import builtins

from ._steps import FamilySteps, StepJobs, step
from ._values import Json, T
from .aio.groups import AsyncGroups
from .aio.hashes import AsyncHashes
from .aio.kv import AsyncKv, AsyncLimits
from .aio.lists import AsyncLists
from .aio.pubsub import AsyncPubSub
from .aio.queues import AsyncQueues
from .aio.rooms import AsyncRooms
from .aio.sets import AsyncSets
from .aio.sorted_sets import AsyncSortedSets
from .aio.topics import AsyncTopics
from .codec import Codec, V


class KvSteps(FamilySteps[AsyncKv]):
    get = step(AsyncKv.get)
    get_bytes = step(AsyncKv.get_bytes)
    get_json = step(AsyncKv.get_json)
    get_with_version = step(AsyncKv.get_with_version)
    get_all = step(AsyncKv.get_all)
    set = step(AsyncKv.set)
    set_all = step(AsyncKv.set_all)
    delete = step(AsyncKv.delete)
    delete_all = step(AsyncKv.delete_all)
    exists = step(AsyncKv.exists)
    increment = step(AsyncKv.increment)
    expire = step(AsyncKv.expire)
    persist = step(AsyncKv.persist)
    ttl = step(AsyncKv.ttl)


class HashSteps(FamilySteps[AsyncHashes[V]]):
    put = step(AsyncHashes[V].put)
    put_if_absent = step(AsyncHashes[V].put_if_absent)
    put_all = step(AsyncHashes[V].put_all)
    get = step(AsyncHashes[V].get)
    get_many = step(AsyncHashes[V].get_many)
    get_all = step(AsyncHashes[V].get_all)
    remove = step(AsyncHashes[V].remove)
    increment = step(AsyncHashes[V].increment)
    expire = step(AsyncHashes[V].expire)
    size = step(AsyncHashes[V].size)

    def using(self, codec: Codec[T]) -> "HashSteps[T]":
        return HashSteps(self._steps, self._family.using(codec))

    def json(self) -> "HashSteps[Json]":
        return HashSteps(self._steps, self._family.json())

    def bytes(self) -> "HashSteps[builtins.bytes]":
        return HashSteps(self._steps, self._family.bytes())


class ListSteps(FamilySteps[AsyncLists[V]]):
    add_first = step(AsyncLists[V].add_first)
    add_last = step(AsyncLists[V].add_last)
    remove_first = step(AsyncLists[V].remove_first)
    remove_last = step(AsyncLists[V].remove_last)
    move = step(AsyncLists[V].move)
    range = step(AsyncLists[V].range)
    trim = step(AsyncLists[V].trim)
    remove = step(AsyncLists[V].remove)
    size = step(AsyncLists[V].size)

    def using(self, codec: Codec[T]) -> "ListSteps[T]":
        return ListSteps(self._steps, self._family.using(codec))

    def json(self) -> "ListSteps[Json]":
        return ListSteps(self._steps, self._family.json())

    def bytes(self) -> "ListSteps[builtins.bytes]":
        return ListSteps(self._steps, self._family.bytes())


class SetSteps(FamilySteps[AsyncSets[V]]):
    add = step(AsyncSets[V].add)
    remove = step(AsyncSets[V].remove)
    contains = step(AsyncSets[V].contains)
    members = step(AsyncSets[V].members)
    pop = step(AsyncSets[V].pop)
    intersection = step(AsyncSets[V].intersection)
    union = step(AsyncSets[V].union)
    difference = step(AsyncSets[V].difference)
    size = step(AsyncSets[V].size)

    def using(self, codec: Codec[T]) -> "SetSteps[T]":
        return SetSteps(self._steps, self._family.using(codec))

    def json(self) -> "SetSteps[Json]":
        return SetSteps(self._steps, self._family.json())

    def bytes(self) -> "SetSteps[builtins.bytes]":
        return SetSteps(self._steps, self._family.bytes())


class SortedSetSteps(FamilySteps[AsyncSortedSets[V]]):
    put = step(AsyncSortedSets[V].put)
    increment = step(AsyncSortedSets[V].increment)
    remove = step(AsyncSortedSets[V].remove)
    remove_by_score = step(AsyncSortedSets[V].remove_by_score)
    score = step(AsyncSortedSets[V].score)
    rank = step(AsyncSortedSets[V].rank)
    range = step(AsyncSortedSets[V].range)
    descending_range = step(AsyncSortedSets[V].descending_range)
    range_by_score = step(AsyncSortedSets[V].range_by_score)
    pop_lowest = step(AsyncSortedSets[V].pop_lowest)
    pop_highest = step(AsyncSortedSets[V].pop_highest)
    size = step(AsyncSortedSets[V].size)

    def using(self, codec: Codec[T]) -> "SortedSetSteps[T]":
        return SortedSetSteps(self._steps, self._family.using(codec))

    def json(self) -> "SortedSetSteps[Json]":
        return SortedSetSteps(self._steps, self._family.json())

    def bytes(self) -> "SortedSetSteps[builtins.bytes]":
        return SortedSetSteps(self._steps, self._family.bytes())


class LimitSteps(FamilySteps[AsyncLimits]):
    take = step(AsyncLimits.take)


class QueueSteps(FamilySteps[AsyncQueues]):
    create = step(AsyncQueues.create)
    delete = step(AsyncQueues.delete)
    publish = step(AsyncQueues.publish)
    publish_all = step(AsyncQueues.publish_all)
    ack = step(AsyncQueues.ack)
    ack_all = step(AsyncQueues.ack_all)
    nack = step(AsyncQueues.nack)
    reject = step(AsyncQueues.reject)
    extend = step(AsyncQueues.extend)
    promote = step(AsyncQueues.promote)
    discard_dead_letters = step(AsyncQueues.discard_dead_letters)
    purge_dead_letters = step(AsyncQueues.purge_dead_letters)


class JobSteps(FamilySteps[StepJobs]):
    run = step(StepJobs.run)
    cancel = step(StepJobs.cancel)
    complete = step(StepJobs.complete)


class RoomSteps(FamilySteps[AsyncRooms]):
    create = step(AsyncRooms.create)
    delete = step(AsyncRooms.delete)
    publish = step(AsyncRooms.publish)
    publish_all = step(AsyncRooms.publish_all)


class TopicSteps(FamilySteps[AsyncTopics]):
    publish = step(AsyncTopics.publish)
    publish_all = step(AsyncTopics.publish_all)


class GroupSteps(FamilySteps[AsyncGroups]):
    create_shared = step(AsyncGroups.create_shared)
    ack = step(AsyncGroups.ack)
    nack = step(AsyncGroups.nack)
    reject = step(AsyncGroups.reject)
    extend = step(AsyncGroups.extend)
    commit = step(AsyncGroups.commit)
    committed_offset = step(AsyncGroups.committed_offset)


class PubSubSteps(FamilySteps[AsyncPubSub]):
    publish = step(AsyncPubSub.publish)
