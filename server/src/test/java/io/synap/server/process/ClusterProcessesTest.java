package io.synap.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("nightly")
@Timeout(300)
final class ClusterProcessesTest {
    @Test
    void harnessReportsExitCodeOfDeadMemberAndThreadDumpOfLiveMember(@TempDir Path folder) throws IOException {
        try (ClusterProcesses members = new ClusterProcesses(folder)) {
            members.get(2).kill();

            assertThatIllegalStateException()
                    .isThrownBy(() -> members.awaitOnAll("key", "value"))
                    .withMessageContaining("n2 has exited with code 137")
                    .withMessageContaining(members.get(2).log());
            assertThat(members.get(0).threadDump()).contains("Full thread dump");
        }
    }
}
