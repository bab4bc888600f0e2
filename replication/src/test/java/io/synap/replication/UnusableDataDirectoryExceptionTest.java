package io.synap.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class UnusableDataDirectoryExceptionTest {
    @Test
    void repairCommandInMessageIsShellQuoted() {
        assertThat(UnusableDataDirectoryException.damaged(Path.of("/Ann's data"), "It is damaged.", ""))
                .hasMessageEndingWith("doctor --data '/Ann'\\''s data' --repair");
    }
}
