package io.synap.server.simulation.invariant;

/**
 * The safety rules whose use {@link RuleCounts} records. Each comment names the class that enforces the rule. A run <em>depends</em>
 * on a rule when it has reached a state in which only that rule prevents a wrong outcome, and checks that outcome.
 */
public enum SafetyRule {
    // --- Shard migration ---

    /** {@code CopyOnWriteShardImage} saves a key or a session before it changes, so the operations after the image apply once. */
    IMAGE_IGNORES_LATER_WRITES,
    /** {@code MigrationSource} sends the operations that its log did not have yet when the cutover began. */
    CUTOVER_SENDS_LAST_OPERATIONS,
    /** {@code ShardMigrationState} lets a leaving shard accept no writes. */
    FROZEN_SHARD_REFUSES_WRITES,
    /** {@code ShardAccessor} lets no request overtake those that its connection has forwarded to the shard's former owner. */
    PIPELINE_KEEPS_ORDER_AT_CUTOVER,
    /** {@code ShardMigrationCommitter} commits the target's placement before the source deletes its data. */
    TARGET_COMMITS_BEFORE_REPLY,
    /** {@code MigrationTarget} refuses a chunk with the fencing token of an earlier attempt. */
    LATE_CHUNK_IS_REFUSED,
    /** {@code MigrationTarget} keeps a shard whose ownership epoch is above that of a late request to begin a migration. */
    LATE_BEGIN_IS_IGNORED,
    /** {@code MigrationSource} sends no image to a target that has completed the cutover, and does not serve the shard again. */
    COMPLETED_CUTOVER_IS_FINAL,
    /** {@code ShardMigrationCommitter} compares the placement, so that a late reply deletes no shard that has returned. */
    RETURNED_SHARD_IS_KEPT,
    /** {@code ShardGroupPoller} deletes no shard whose ownership epoch is above that of the other group's status. */
    OUTDATED_POLL_IS_IGNORED,
    /** {@code DataNode} wakes the waits of a shard that has migrated, so that they continue at its owner. */
    WAIT_FOLLOWS_SHARD,

    // --- Forwarding and member sessions ---

    /** {@code MemberSessionTable} admits no revoked ticket. */
    REVOKED_TICKET_IS_REFUSED,
    /** {@code RespLeaderForwarder} revokes the ticket of a lost connection, and the leader closes that connection. */
    REVOKED_RESP_RELAY_IS_CLOSED,
    /** {@code ForwardingLinkClient} revokes the ticket of a lost link, and the leader closes that link. */
    REVOKED_WEBSOCKET_LINK_IS_CLOSED,
    /** {@code MemberSessionClient} issues no ticket until the leader has confirmed all revocations. */
    TICKET_AWAITS_REVOCATION,
    /** {@code MemberSessionTable} ends the session of a member that has restarted. */
    RESTART_ENDS_SESSION,
    /** {@code MemberSessionTable} ends the session of another group's leader when its successor sends a heartbeat. */
    LATER_TERM_ENDS_SESSION,
    /** {@code MemberSessionTable} ends the session of a silent member, with its waits. */
    SILENCE_ENDS_SESSION,
    /** {@code LeaderForwardingPolicy} repeats no HTTP write with an unknown outcome. */
    HTTP_WRITE_IS_NOT_REPEATED,
    /** The same for the Redis relay. */
    RESP_WRITE_IS_NOT_REPEATED,
    /** The same for a WebSocket. */
    WEBSOCKET_WRITE_IS_NOT_REPEATED,
    /** {@code LeaderForwardingPolicy} repeats no read of a WebSocket that a later write of its pipeline has overtaken. */
    OVERTAKEN_READ_IS_NOT_REPEATED,
    /** {@code ShardGroupForwarder} holds a request with unknown shards while an earlier one is in flight to another group. */
    UNKNOWN_SHARDS_AWAIT_EARLIER_REQUEST,
    /** {@code ShardGroupForwarder} holds a request for another group while an earlier one with unknown shards is in flight. */
    REQUEST_AWAITS_UNKNOWN_SHARDS,
    /** {@code MemberSessionClient} holds the repeat of a write until its owner has confirmed the revocation of the lost attempt. */
    REPEAT_AWAITS_OWNERS_CONFIRMATION,
    /** The same for a later write, also if the own leader has returned it. */
    WRITE_AWAITS_OWNERS_CONFIRMATION,
    /** The same after the session timeout, which a paused owner does not count. */
    FENCE_OUTLASTS_PAUSE,
    /** {@code RelayFence} holds a direct write until the owner has confirmed the own leader's revocation of a relayed one. */
    WRITE_AWAITS_RELAY_FENCE,
    /** It makes the own leader's successor announce its term to the owner, which ends the former leader's session. */
    RELAY_FENCE_ENDS_FORMER_SESSION,
    /** {@code HttpLeaderForwarder} and {@code ForwardingLinkServer} return a follower's request for another group. */
    OWN_LEADER_RETURNS_LATE_WRITE,
    /** They return a request whose shard has migrated. */
    FORMER_OWNER_RETURNS_LATE_WRITE,
    /** {@code RpcRetries} reports an unknown outcome if the response to a writing RPC is lost, and all retries fail. */
    LOST_RPC_RESPONSE_IS_IN_DOUBT,

    // --- Idempotent retries ---

    /** {@code IdempotencySessionStore} answers a retry with the result of its original. */
    RETRY_IS_DEDUPLICATED,
    /** {@code IdempotencySessionStore} refuses an attempt whose result it has discarded. */
    ANSWERED_REQUEST_IS_REFUSED,
    /** {@code LateAttemptGuard} remembers a request that has changed nothing. */
    NO_OP_IS_REMEMBERED,
    /** {@code LateAttemptGuard} remembers a request that was rejected. */
    REJECTION_IS_REMEMBERED,
    /** {@code LateAttemptGuard} refuses an attempt below the highest one of its retry ID. */
    RETRY_ID_FENCES_ATTEMPTS,
    /** {@code IdempotencySessionStore} is a part of the shard's image, in a migration, a snapshot and a full sync. */
    SESSIONS_ARE_IN_IMAGES,
    /** {@code ShardAccessor} holds the reply to a retry until its original is committed. */
    RETRY_AWAITS_COMMIT,

    // --- Leases and linearizable reads ---

    /** {@code WalPositionTracker} holds a read of an uncommitted value. */
    READ_AWAITS_COMMIT,
    /** {@code WalPositionTracker} holds a read of a missing key while its shard has uncommitted writes. */
    MISSING_KEY_AWAITS_COMMIT,
    /** {@code FormerLeaderLease} makes an elected member wait for the end of the former leader's lease. */
    SUCCESSOR_AWAITS_LEASE,
    /** {@code ReplicatedLog} answers a read without a lease only after a quorum has confirmed the leadership. */
    READ_CONFIRMS_LEADERSHIP,
    /** {@code ReplicatedLog} counts the lease from the proposal of an entry, not from its commit. */
    LEASE_STARTS_AT_PROPOSAL,
    /** {@code ReplicatedLog} lets no read share a barrier whose entry or heartbeats were sent before it. */
    PROPOSED_BARRIER_IS_NOT_SHARED,
    /** {@code ReadFence} holds a follower's read until it has applied the leader's sequences. */
    FENCE_AWAITS_APPLY,
    /** {@code ReadFence} lets no read share a fence that was requested before it. */
    SENT_FENCE_IS_NOT_SHARED,
    /** {@code ReadFenceResponder} confirms the leadership before it answers. */
    FENCE_CONFIRMS_LEADERSHIP,

    // --- Rollback, snapshots, membership and recovery ---

    /** {@code ClusterMemberRuntime} reloads the data of a leader that steps down, which discards its uncommitted writes. */
    STEP_DOWN_ROLLS_BACK,
    /** {@code ReplicatedLog} commits all executed writes before a leadership transfer, after which no data is reloaded. */
    TRANSFER_COMMITS_ALL_WRITES,
    /** {@code CommittedEntryApplier} discards the entries of a record that a former leader has left incomplete. */
    INCOMPLETE_RECORD_IS_DISCARDED,
    /** {@code SnapshotLogBarrier} publishes no snapshot with uncommitted writes. */
    SNAPSHOT_AWAITS_COMMIT,
    /** {@code SnapshotLogBarrier} publishes no snapshot that is ahead of the durable log. */
    SNAPSHOT_AWAITS_FSYNC,
    /** {@code RaftStateMachine} stores no applied index that is ahead of the durable log. */
    CHECKPOINT_AWAITS_FSYNC,
    /** {@code MemberFullSync} does the same at the end of a full sync. */
    FULL_SYNC_AWAITS_FSYNC,
    /** {@code CommittedEntryApplier} skips the operations that a restarted member has in its log already. */
    REAPPLIED_ENTRY_IS_SKIPPED,
    /** {@code ClusterJoiner} lets a member that has lost its disk neither vote nor bootstrap before its full sync. */
    EMPTY_MEMBER_DOES_NOT_VOTE,
    /** {@code NodeClock} continues the cluster's time after a failover, whatever the successor's wall clock says. */
    TIME_IGNORES_WALL_CLOCK,
    /** {@code RestoredGroupFence} keeps a restored group from serving the shards that have migrated since its backup. */
    RESTORED_GROUP_IS_FENCED,
    /** {@code Incarnations} keeps versions, ids and offsets above those of the writes that a recovery has lost. */
    NUMBERS_RISE_AFTER_RECOVERY
}
