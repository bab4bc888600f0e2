package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.files.DiskFileStore;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.raft.MemberStateMachine.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.assertj.core.api.ThrowingConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every event in every state, and the state after a restart. */
final class MemberStateMachineTest {
    private static final AppliedIndex APPLIED = new AppliedIndex(3, 40, 3, 1, ShardSequenceVector.ZERO);

    @TempDir
    Path folder;

    /** An empty cell is an illegal transition. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # from      | startCatchUp | promote | resume  | onRemoved
        EMPTY       |              | VOTER   |         | REJECTED
        SYNCED      | CATCHING_UP  |         |         | REJECTED
        CATCHING_UP |              | VOTER   |         | REJECTED
        RECOVERING  |              |         | VOTER   | REJECTED
        VOTER       |              |         |         | REMOVED
        REJECTED    | REJECTED     | REMOVED | REMOVED | REJECTED
        REMOVED     |              |         |         | REMOVED
        """)
    void membershipEventsMakeLegalStateTransitionsAndThrowOnIllegalTransitions(
            State from, State catchingUp, State promoted, State resumed, State removed) throws IOException {
        check(from, member -> member.startCatchUp(() -> {}), catchingUp);
        check(from, MemberStateMachine::promote, promoted);
        check(from, MemberStateMachine::resume, resumed);
        check(from, MemberStateMachine::onRemoved, removed);
    }

    @Test
    void memberRestartedWhileJoiningStaysNonVotingUntilPromoted() throws IOException {
        MemberStateMachine member = in(State.SYNCED);
        member.startCatchUp(() -> assertThat(start(true, APPLIED).state()).isEqualTo(State.CATCHING_UP));
        assertThat(start(false, APPLIED).state()).isEqualTo(State.SYNCED);
        member.promote();
        assertThat(start(true, APPLIED).state()).isEqualTo(State.RECOVERING);
    }

    @Test
    void joiningMemberSkipsFullSyncIfItJustCompletedOneFromTheSameCluster() throws IOException {
        MemberStateMachine member = in(State.SYNCED);
        assertThat(member.needsFullSync("own")).isTrue();
        MemberStateMachine.markSynced(new DiskFileStore(), folder, "own");
        assertThat(member.needsFullSync("own")).isFalse();
        assertThat(member.needsFullSync("other")).isTrue();
        assertThat(in(State.EMPTY).needsFullSync("own")).isTrue();
        member.startCatchUp(() -> {});
        member.promote();
        assertThat(in(State.SYNCED).needsFullSync("own")).isTrue();
    }

    @Test
    void fullSyncIsRepeatedIfTheFileRecordingItsCompletionIsCorrupt() throws IOException {
        Files.createFile(folder.resolve("SYNCED"));

        assertThat(in(State.SYNCED).needsFullSync("own")).isTrue();
    }

    @Test
    void memberKeepsItsPreviousStateIfJoiningTheRaftGroupThrows() throws IOException {
        MemberStateMachine member = in(State.SYNCED);
        assertThatThrownBy(() -> member.startCatchUp(() -> {
                    throw new IOException("refused");
                }))
                .hasMessage("refused");
        assertThat(member.state()).isEqualTo(State.SYNCED);
    }

    @Test
    void memberRemovedFromClusterWhileJoiningEndsInRejectedState() throws IOException {
        MemberStateMachine member = in(State.SYNCED);
        member.startCatchUp(member::onRemoved);
        assertThat(member.state()).isEqualTo(State.REJECTED);
    }

    private void check(State from, ThrowingConsumer<MemberStateMachine> event, State to) throws IOException {
        MemberStateMachine member = in(from);
        assertThat(member.state()).isEqualTo(from);
        if (to == null) {
            assertThatThrownBy(() -> event.accept(member)).isInstanceOf(IllegalStateException.class);
        } else {
            event.accept(member);
        }
        assertThat(member.state()).isEqualTo(to == null ? from : to);
    }

    private MemberStateMachine in(State state) throws IOException {
        return switch (state) {
            case EMPTY -> start(false, null);
            case SYNCED -> start(false, APPLIED);
            case RECOVERING -> start(false, AppliedIndex.BOOTSTRAP);
            case CATCHING_UP -> after(State.SYNCED, member -> member.startCatchUp(() -> {}));
            case VOTER -> after(State.RECOVERING, MemberStateMachine::resume);
            case REJECTED -> after(State.CATCHING_UP, MemberStateMachine::onRemoved);
            case REMOVED -> after(State.VOTER, MemberStateMachine::onRemoved);
        };
    }

    private MemberStateMachine after(State from, ThrowingConsumer<MemberStateMachine> event) throws IOException {
        MemberStateMachine member = in(from);
        event.accept(member);
        return member;
    }

    private MemberStateMachine start(boolean hasRaftLog, @Nullable AppliedIndex appliedIndex) throws IOException {
        return new MemberStateMachine(new DiskFileStore(), folder, hasRaftLog, appliedIndex);
    }
}
