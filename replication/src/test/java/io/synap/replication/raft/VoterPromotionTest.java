package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.files.DiskFileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the conditions under which a non-voting server is promoted. */
final class VoterPromotionTest {
    private static final int TEN_MINUTES = 600;

    @TempDir
    Path folder;

    private VoterPromotion promotion(boolean spare, int replaceSeconds) {
        return new VoterPromotion(new DiskFileStore(), folder, spare, replaceSeconds);
    }

    /** Returns a status whose voters n0, n1, … have been unreachable for the given numbers of seconds. */
    private static ClusterStatus voters(int... silentSeconds) {
        List<ClusterStatus.MemberProgress> states = IntStream.range(0, silentSeconds.length)
                .mapToObj(each -> new ClusterStatus.MemberProgress(
                        new ClusterMember("n" + each, "host:" + each),
                        each == 0 ? ClusterStatus.Role.LEADER : ClusterStatus.Role.VOTER,
                        silentSeconds[each] == 0,
                        0,
                        silentSeconds[each] * 1_000L))
                .toList();
        return new ClusterStatus("n0", 1, states);
    }

    private static Optional<String> lost(VoterPromotion promotion, ClusterStatus status) throws IOException {
        return promotion.vacancy(status, () -> false).map(VoterPromotion.Vacancy::replaced);
    }

    @Test
    void promotionStopsAtFiveVoters() throws IOException {
        assertThat(lost(promotion(false, 0), voters(0, 0, 0, 0))).contains("");
        assertThat(lost(promotion(false, 0), voters(0, 0, 0, 0, 0))).isEmpty();
    }

    @Test
    void standbyJoinsAsAnAdditionalVoterOnlyIfItWasAVoterBefore() throws IOException {
        VoterPromotion promotion = promotion(true, TEN_MINUTES);
        assertThat(lost(promotion, voters(0, 0))).isEmpty();
        MemberStateMachine membership = new MemberStateMachine(promotion.files(), folder, false, null);
        membership.markReturning();
        assertThat(lost(promotion, voters(0, 0))).contains("");
        membership.promote();
        assertThat(lost(promotion, voters(0, 0))).isEmpty();
    }

    @Test
    void formerVoterIsNotPromotedAgainIfThatWouldMakeTheVoterCountEven() throws IOException {
        assertThat(promotion(false, 0).vacancy(voters(0, 0, 0), () -> true)).isEmpty();
        assertThat(promotion(false, 0).vacancy(voters(0, 0), () -> true)).isPresent();
    }

    @Test
    void voterThatHasBeenUnreachableLongestIsReplacedAfterTheTimeout() throws IOException {
        assertThat(lost(promotion(true, TEN_MINUTES), voters(0, 0, 599))).isEmpty();
        assertThat(lost(promotion(true, 1), voters(0, 0, 3))).isEmpty();
        assertThat(lost(promotion(true, 0), voters(0, 0, 9_999))).isEmpty();
        ClusterStatus status = voters(0, 600, 0, 700, 0);
        assertThat(promotion(false, TEN_MINUTES).vacancy(status, () -> false))
                .contains(new VoterPromotion.Vacancy(status.votersExcept("n3"), "n3"));
    }

    @Test
    void promotionIsDeferredIfUnreachableVoterEndangersQuorum() throws IOException {
        assertThat(lost(promotion(false, 0), voters(0, 0, 30))).isEmpty();
        assertThat(lost(promotion(false, 0), voters(0))).contains("");
    }

    @Test
    void voterIsReplacedOnlyIfReachableVotersFormMajority() throws IOException {
        assertThat(lost(promotion(true, TEN_MINUTES), voters(0, 3, 600))).isEmpty();
        assertThat(lost(promotion(true, TEN_MINUTES), voters(0, 0, 3, 600))).isEmpty();
    }

    @Test
    void spareThatHasSeenALostVoterFillsTheVacancyUnlessAnotherServerHas() throws IOException {
        VoterPromotion promotion = promotion(true, TEN_MINUTES);

        assertThat(lost(promotion, voters(0, 0, 600))).contains("n2");
        assertThat(lost(promotion, voters(0, 0))).contains("");
        assertThat(lost(promotion, voters(0, 0, 0))).isEmpty();
        assertThat(lost(promotion, voters(0, 0))).as("after a later removal").isEmpty();
    }

    @Test
    void overlappingReplacementsRestoreTheOriginalVoterCount() throws IOException {
        VoterPromotion second = promotion(true, TEN_MINUTES);
        assertThat(lost(second, voters(0, 0, 0, 600, 700))).contains("n4");

        assertThat(lost(second, voters(0, 0, 0, 600)))
                .as("after the first spare's removal")
                .contains("");
        assertThat(lost(second, voters(0, 0, 600))).as("after a further loss").contains("n2");
        assertThat(lost(second, voters(0, 0, 0, 0))).contains("");
    }

    @Test
    void replacementRestoresMoreThanFiveVoters() throws IOException {
        VoterPromotion promotion = promotion(true, TEN_MINUTES);

        assertThat(lost(promotion, voters(0, 0, 0, 0, 0, 0, 600))).contains("n6");
        assertThat(lost(promotion, voters(0, 0, 0, 0, 0, 0))).contains("");
    }

    @Test
    void oneConfigurationChangeCannotBothRemoveAndAddAVoter() {
        List<ClusterMember> replaced = voters(0, 0, 0, 0).votersExcept("n2");

        assertThatThrownBy(() -> SimulatedMember.ALONE.changeMembers(replaced, voters(0, 0, 600)))
                .hasMessageContaining("more than one voter differs");
    }
}
