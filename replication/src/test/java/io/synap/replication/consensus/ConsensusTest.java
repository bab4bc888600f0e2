package io.synap.replication.consensus;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.TestNode;
import io.synap.replication.files.SimulatedFiles;
import io.synap.replication.history.SequenceVector;
import io.synap.replication.log.AgreedLog;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.LogOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConsensusTest {
    @Test
    void noClusterIsFoundedOnOtherData() throws IOException {
        Group group = new Group(List.of(new Member("a", "127.0.0.1:1")), null);
        try (TestNode node = new TestNode(new SimulatedFiles(), FsyncPolicy.OS, 1);
                AgreedLog log = new AgreedLog(node.log(), LogOptions.empty(), SequenceVector.ZERO, 0)) {
            node.set(1, "key", new byte[1]);
            assertThatThrownBy(() -> Consensus.start(
                            group,
                            "a",
                            "127.0.0.1",
                            false,
                            new Seat(new SimulatedFiles(), Path.of("data"), false, 0),
                            node.persistence().source(1),
                            log,
                            record -> {},
                            new SilentOffice(),
                            place -> SimulatedMember.standing(place, log)))
                    .hasMessageContaining("has data from before the cluster");
        }
    }
}
