package io.synap.server.simulation.window;

import io.synap.server.simulation.invariant.SafetyRule;
import io.synap.server.simulation.window.RetryWindows.Handover;
import io.synap.server.simulation.window.WindowClient.Transport;

/** The scripts that each seed takes in a random order. Immutable. */
@SuppressWarnings("ImmutableEnumChecker") // The scripts have no state.
enum WindowKind {
    WRITES_DURING_IMAGE(window -> new MigrationWindows(window).writeDuringImage()),
    WRITES_AT_CUTOVER(window -> new MigrationWindows(window).writeDuringCutover()),
    FAULT_AT_CUTOVER(window -> new MigrationWindows(window).interruptStep()),
    DEPOSED_SOURCE(window -> new MigrationWindows(window).deposeSource()),
    DEPOSED_TARGET(window -> new MigrationWindows(window).deposeTarget()),
    INTERRUPTED_SERIES(window -> new MigrationWindows(window).interruptSeries()),
    LATE_CHUNK(window -> new MigrationWindows(window).deliverChunkLate()),
    LATE_SERIES(window -> new MigrationWindows(window).deliverSeriesLate()),
    LATE_BEGIN(window -> new MigrationWindows(window).deliverBeginLate()),
    LOST_CUTOVER_REPLY(window -> new MigrationWindows(window).loseCutoverReply()),
    RETURNED_SHARD(window -> new MigrationWindows(window).returnShardBeforeReply()),
    LATE_POLL(window -> new MigrationWindows(window).answerPollLate()),
    MIGRATED_WAIT(window -> new MigrationWindows(window).migrateWait()),
    REVOKED_HTTP(
            window -> new ForwardingWindows(window).revokeTicket(Transport.HTTP, SafetyRule.REVOKED_TICKET_IS_REFUSED)),
    REVOKED_RESP(window ->
            new ForwardingWindows(window).revokeTicket(Transport.RESP, SafetyRule.REVOKED_RESP_RELAY_IS_CLOSED)),
    REVOKED_WEBSOCKET(window -> new ForwardingWindows(window)
            .revokeTicket(Transport.WEBSOCKET, SafetyRule.REVOKED_WEBSOCKET_LINK_IS_CLOSED)),
    LATE_REVOCATION(window -> new ForwardingWindows(window).delayRevocation()),
    RESTARTED_FORWARDER(window -> new ForwardingWindows(window).restartForwarder()),
    REPLACED_FORWARDER(window -> new ForwardingWindows(window).replaceForwarder()),
    LOST_FORWARDER(window -> new ForwardingWindows(window).loseForwarder()),
    LOST_HTTP_REPLY(
            window -> new ForwardingWindows(window).loseReply(Transport.HTTP, SafetyRule.HTTP_WRITE_IS_NOT_REPEATED)),
    LOST_RESP_REPLY(
            window -> new ForwardingWindows(window).loseReply(Transport.RESP, SafetyRule.RESP_WRITE_IS_NOT_REPEATED)),
    LOST_WEBSOCKET_REPLY(window ->
            new ForwardingWindows(window).loseReply(Transport.WEBSOCKET, SafetyRule.WEBSOCKET_WRITE_IS_NOT_REPEATED)),
    LOST_PIPELINE_REPLIES(window -> new ForwardingWindows(window).losePipelineReplies()),
    LATE_DIRECT_WRITE(window -> new DirectRouteWindows(window).delayDirectWrite()),
    LATE_WRITE_TO_LEADER(window -> new DirectRouteWindows(window).delayWriteToLeader()),
    REPEATED_DIRECT_WRITE(window -> new DirectRouteWindows(window).repeatDirectWrite()),
    LOST_DIRECT_WRITE(window -> new DirectRouteWindows(window).loseDirectWrite()),
    LOST_WRITE_TO_LEADER(window -> new DirectRouteWindows(window).loseWriteToLeader()),
    SPLIT_AFTER_LOST_WRITE(window -> new DirectRouteWindows(window).splitAfterLostWrite()),
    LEADERS_SPLIT_AFTER_LOST_WRITE(
            window -> new DirectRouteWindows(window, window.otherLeader()).splitAfterLostWrite()),
    HTTP_RELAY_AFTER_LOST_WRITE(window -> new DirectRouteWindows(window).relayAfterLostWrite(Transport.HTTP)),
    WEBSOCKET_RELAY_AFTER_LOST_WRITE(window -> new DirectRouteWindows(window).relayAfterLostWrite(Transport.WEBSOCKET)),
    LEADER_LOSES_RELAYED_HTTP_WRITE(window -> new DirectRouteWindows(window).loseWriteBehindLeader(Transport.HTTP)),
    LEADER_LOSES_RELAYED_WEBSOCKET_WRITE(
            window -> new DirectRouteWindows(window).loseWriteBehindLeader(Transport.WEBSOCKET)),
    FOLLOWER_LOSES_RELAYED_WRITE(window -> new DirectRouteWindows(window).loseConnectionOfRelayedWrite()),
    LOST_LEADER_OF_RELAYED_WRITE(window -> new DirectRouteWindows(window).loseLeaderOfRelayedWrite()),
    EXPIRED_DIRECT_SESSION(window -> new DirectRouteWindows(window).outlastDirectSession()),
    PAUSED_OWNER(window -> new DirectRouteWindows(window).pauseOwner()),
    RELOADING_OWNER(window -> new DirectRouteWindows(window).pauseOwnerUntilItStepsDown()),
    REPLACED_OWNER(window -> new DirectRouteWindows(window).replaceOwner()),
    MIGRATION_AFTER_LOST_WRITE(window -> new DirectRouteWindows(window).migrateAfterLostWrite()),
    TRANSACTION_AFTER_LOST_WRITE(window -> new DirectRouteWindows(window).runTransactionAfterLostWrite()),
    OVERTAKEN_DIRECT_WRITE(window -> new DirectRouteWindows(window).overtakeDirectWrite()),
    UNREACHABLE_OWNER(window -> new DirectRouteWindows(window).dropOwnersPort()),
    LOST_RPC_RESPONSE(window -> new ForwardingWindows(window).loseRpcResponse()),
    ATTEMPTS_AFTER_FAILOVER(window -> new RetryWindows(window).deliverAttemptsLate(Handover.FAILOVER)),
    ATTEMPTS_AFTER_TRANSFER(window -> new RetryWindows(window).deliverAttemptsLate(Handover.TRANSFER)),
    ATTEMPTS_AFTER_MIGRATION(window -> new RetryWindows(window).deliverAttemptsLate(Handover.MIGRATION)),
    ATTEMPTS_AFTER_SNAPSHOT(window -> new RetryWindows(window).deliverAttemptsLate(Handover.SNAPSHOT)),
    ATTEMPTS_AFTER_FULL_SYNC(window -> new RetryWindows(window).deliverAttemptsLate(Handover.FULL_SYNC)),
    UNCOMMITTED_WRITES(window -> new LeaderWindows(window).readUncommittedWrites()),
    ELECTION_DURING_LEASE(window -> new LeaderWindows(window).electDuringLease()),
    LATE_ACKNOWLEDGEMENTS(window -> new LeaderWindows(window).acknowledgeLate()),
    LAGGING_FOLLOWER(window -> new LeaderWindows(window).readAtLaggingFollower()),
    MINORITY_READ(LeaderWindows::readInMinority),
    WRITES_AT_TRANSFER(window -> new LeaderWindows(window).writeDuringTransfer()),
    HIDDEN_TRANSFER(window -> new LeaderWindows(window).hideTransferResult()),
    WRONG_CLOCK(window -> new LeaderWindows(window).electWithWrongClock()),
    POWER_CUT_AT_CHECKPOINT(window -> new StorageWindows(window).cutPowerAtCheckpoint()),
    POWER_CUT_AT_SNAPSHOT(window -> new StorageWindows(window).cutPowerAtSnapshot()),
    POWER_CUT_AFTER_FULL_SYNC(window -> new StorageWindows(window).cutPowerAfterFullSync()),
    REAPPLIED_ENTRIES(window -> new StorageWindows(window).reapplyEntries()),
    INCOMPLETE_RECORD(window -> new StorageWindows(window).loseLeaderWithinRecord()),
    WIPED_MEMBER(window -> new StorageWindows(window).wipeMemberOfBareMajority());

    @FunctionalInterface
    private interface Script {
        void run(Window window) throws Exception;
    }

    private final Script script;

    WindowKind(Script script) {
        this.script = script;
    }

    /** @throws Window.MissedException if the cluster takes another schedule */
    void run(Window window) throws Exception {
        script.run(window);
    }
}
