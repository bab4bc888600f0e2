package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A member whose data directory lacks acknowledged entries neither votes nor acknowledges writes until it completes a
 * full sync.
 */
@Tag("nightly")
@Timeout(value = 400, unit = TimeUnit.SECONDS)
class ClusterLostFolderTest {
    private static final String ROLLED_BACK = "was rolled back to an earlier state";

    @TempDir
    Path folder;

    private ClusterProcesses members;

    @AfterEach
    void stop() {
        members.close();
    }

    /** The only member that keeps the last write. */
    private int complete;
    /** The member that acknowledged the last write and then loses it. */
    private int forgetful;
    /** The member that was down during the last write. */
    private int behind;

    @BeforeEach
    void start() throws IOException {
        members = new ClusterProcesses(folder);
        complete = members.write("a", "first");
        forgetful = (complete + 1) % ClusterProcesses.COUNT;
        behind = (complete + 2) % ClusterProcesses.COUNT;
        members.awaitOnAll("a", "first");
        assertThat(members.get(forgetful).stop()).isZero();
        try (Stream<Path> files = Files.walk(members.data(forgetful))) {
            for (Path each : files.toList()) {
                Files.copy(
                        each,
                        folder.resolve("earlier")
                                .resolve(members.data(forgetful).relativize(each)));
            }
        }
        members.start(forgetful);
        // The leader forwards with later entries what each member has confirmed.
        for (int i = 0; i < 5; i++) {
            members.startMissing();
        }
        assertThat(members.get(behind).stop()).isZero();
        assertThat(members.call(complete, "SET", "a", "last")).isEqualTo("OK");
        members.get(forgetful).kill();
        members.wipe(forgetful);
    }

    private void putBack() throws IOException {
        Files.move(folder.resolve("earlier"), members.data(forgetful));
    }

    private void assertNoMajority(int asked) {
        Object reply = members.call(asked, "SET", "b", "1");
        assertThat(reply).isNotEqualTo("OK");
    }

    private void assertNothingIsLost() {
        members.awaitVoters();
        members.awaitOnAll("a", "last");
    }

    @Test
    void memberWithWipedDataDirectoryDoesNotVote() {
        members.get(complete).kill();
        members.start(behind);
        members.start(forgetful);
        assertNoMajority(behind);
        assertNothingIsLost();
    }

    @Test
    void memberWithWipedDataDirectoryDoesNotAcknowledgeWrites() {
        members.start(forgetful);
        assertNoMajority(complete);
        assertNothingIsLost();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void memberWithRolledBackDataDirectoryDoesNotVote(boolean startsFirst) throws IOException {
        members.get(complete).kill();
        putBack();
        if (startsFirst) {
            members.start(forgetful);
            members.start(behind);
        } else {
            members.start(behind);
            assertThatThrownBy(() -> members.start(forgetful)).hasMessageContaining(ROLLED_BACK);
        }
        assertNoMajority(behind);
        assertThat(members.get(forgetful).log()).contains(ROLLED_BACK, "when the others have a leader");

        members.start(complete);
        members.write("b", "2");
        assertNothingIsLost();
        assertThat(members.get(forgetful).log()).contains("joins the cluster again", ROLLED_BACK);
    }

    @Test
    void memberDetectsItsDataIsAnOutdatedCopyEvenIfPeersAreUnreachableAtStartup() throws Exception {
        members.get(complete).kill();
        putBack();
        members.start(behind);
        members.get(behind).pause();
        members.start(forgetful);
        members.get(behind).resume();

        members.awaitLog(forgetful, ROLLED_BACK);
        members.start(complete);
        members.write("b", "2");
        assertNothingIsLost();
    }

    @Test
    void memberWithRolledBackDataDirectoryDoesNotAcknowledgeWrites() throws IOException {
        putBack();
        Eventually.until(() -> members.status(complete).contains("\"leader\":\"\""));
        assertThatThrownBy(() -> members.start(forgetful)).hasMessageContaining(ROLLED_BACK);
        assertNoMajority(complete);

        // It remembers that when nobody answers.
        members.get(complete).kill();
        assertThatThrownBy(() -> members.start(forgetful)).hasMessageContaining(ROLLED_BACK);
    }
}
