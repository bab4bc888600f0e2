package io.synap.server.simulation.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.runtime.Trace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SimulatedDiskTest {
    private static final Path DATA = Path.of("/data");
    private static final Path LOG = DATA.resolve("log");

    private final Simulator simulator = new Simulator(1, new Trace());
    private final SimulatedHost host = simulator.addHost("a1", "10.0.1.1");
    private final SimulatedDisk disk = new SimulatedDisk(simulator.random("disk"));
    private SimulatedProcess process = host.startProcess();
    private FileStore files = disk.open(process);

    @BeforeEach
    void removeLatency() {
        disk.setLatency(Duration.ZERO, Duration.ZERO);
    }

    private void restart(boolean powerCut) {
        process.crash(powerCut);
        process = host.startProcess();
        files = disk.open(process);
    }

    @Test
    void crashKeepsUnsyncedDataAndEndsTheAccessOfItsProcess() throws IOException {
        FileStore crashed = files;
        FileHandle log = files.create(LOG);
        log.setSize(10);

        restart(/* powerCut= */ false);

        assertThatIOException().isThrownBy(() -> log.setSize(0));
        assertThatIOException().isThrownBy(() -> crashed.delete(LOG));
        assertThat(files.size(LOG)).isEqualTo(10);
    }

    @Test
    void powerCutMayLoseOnlyUnsyncedData() throws IOException {
        files.create(LOG).close();
        files.syncDirectory(DATA);
        Set<Long> sizes = new HashSet<>();
        for (int cut = 0; cut < 20; cut++) {
            FileHandle log = files.open(LOG);
            log.setSize(10);
            log.sync();
            log.setSize(20);
            restart(/* powerCut= */ true);
            sizes.add(files.size(LOG));
        }
        assertThat(sizes).containsExactlyInAnyOrder(10L, 20L);
    }

    @Test
    void powerCutNeverSplitsTheRenameOfADirectory() throws IOException {
        Set<String> outcomes = new HashSet<>();
        for (int cut = 0; cut < 40; cut++) {
            Path from = DATA.resolve("from" + cut);
            Path to = DATA.resolve("to" + cut);
            ChecksummedTextFile.write(files, from, "a", "text\n");
            ChecksummedTextFile.write(files, from, "b", "text\n");
            files.rename(from, to);
            restart(/* powerCut= */ true);
            outcomes.add(files.list(from) + " " + files.list(to));
        }
        assertThat(outcomes).containsExactlyInAnyOrder("[a, b] []", "[] [a, b]");
    }

    @Test
    void fullDiskRefusesAllocationsUntilItHasSpaceAgain() throws IOException {
        FileHandle log = files.create(LOG);
        disk.setFull(true);
        assertThat(files.freeBytes(DATA)).isZero();
        assertThatIOException().isThrownBy(() -> log.allocate(10));

        disk.setFull(false);
        log.allocate(10);
        assertThat(disk.wasFullSinceOpen()).isTrue();
        restart(/* powerCut= */ false);
        assertThat(disk.wasFullSinceOpen()).isFalse();
    }
}
