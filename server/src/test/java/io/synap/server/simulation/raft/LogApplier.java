package io.synap.server.simulation.raft;

import io.synap.replication.raft.RaftStateMachine;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.jspecify.annotations.Nullable;

/** Passes committed entries to the state machine on its own thread, without the member's monitor. Confined to the simulation. */
final class LogApplier {
    private final ModelMember member;
    private final Mailbox thread;
    private final RaftInvariants invariants;
    private long submittedIndex;
    private boolean hasFailed;
    private @Nullable CompletableFuture<Void> closed;

    LogApplier(ModelMember member) {
        this.member = member;
        this.thread = new Mailbox(member.process, "raft-apply");
        this.invariants = member.model.invariants(member.stored.groupId);
        this.submittedIndex = member.log.commitIndex();
    }

    void onCommit() {
        while (member.isAlive() && submittedIndex < member.log.commitIndex()) {
            LogEntryProto entry = member.log.get(++submittedIndex).content();
            invariants.onCommitted(member.id, entry.getTerm(), entry.getIndex());
            thread.execute(() -> apply(entry));
        }
    }

    private void apply(LogEntryProto entry) {
        if (hasFailed || member.process.isCrashed()) {
            return;
        }
        RaftStateMachine stateMachine = member.stateMachine;
        if (entry.hasConfigurationEntry()) {
            storeConfiguration(entry);
            notifyLeader(entry);
            stateMachine.notifyTermIndexUpdated(entry.getTerm(), entry.getIndex());
            return;
        }
        try {
            var _ = stateMachine.applyTransaction(TransactionContext.newBuilder()
                    .setStateMachine(stateMachine)
                    .setLogEntry(entry)
                    .build());
            notifyLeader(entry);
        } catch (RuntimeException e) {
            // The state machine has reported the failure to its server.
            member.trace("cannot apply entry " + entry.getIndex() + ": " + e);
            hasFailed = true;
            member.process.spawn("raft-close", member::close);
        }
    }

    private void notifyLeader(LogEntryProto entry) {
        if (member.leader != null && member.isAlive()) {
            member.leader.onApplied(entry.getIndex());
        }
    }

    void storeConfiguration(LogEntryProto entry) {
        member.flusher.syncFile();
        member.stored.configuration = entry;
        member.stateMachine.notifyConfigurationChanged(
                entry.getTerm(), entry.getIndex(), entry.getConfigurationEntry());
    }

    /** Waits until the committed entries are applied, and the state machine has taken a checkpoint and closed. */
    void close() {
        if (closed == null) {
            closed = CompletableFuture.runAsync(this::closeStateMachine, thread);
            thread.release();
        }
        closed.join();
    }

    private void closeStateMachine() {
        try (RaftStateMachine stateMachine = member.stateMachine) {
            if (!hasFailed && !member.process.isCrashed()) {
                var _ = stateMachine.takeSnapshot();
            }
        } catch (IOException | RuntimeException e) {
            member.trace("the last checkpoint has failed: " + e);
        }
    }
}
