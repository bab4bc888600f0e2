package io.synap.replication.log;

import static io.synap.replication.AwaitConditions.awaitTrue;

import io.synap.protocol.oplog.OperationCodec;
import io.synap.replication.TestNode;
import io.synap.replication.TestOperations;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import java.io.IOException;
import java.time.Clock;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Requested syncs while other threads append. */
final class RequestedSyncTest {
    /** These policies have no timer, so nothing else would sync the operation. */
    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    void fsyncRequestIsNotLostWhileAnEarlierConcurrentAppendIsStillInProgress(FsyncPolicy policy) throws IOException {
        WalOptions options = new WalOptions(policy, 16 << 10, 1 << 10, 4, 32 << 10, 8 << 10, 3_600_000);
        try (FileIoBuffer operation = new FileIoBuffer(1 << 10);
                OperationLog log = WalFiles.open(
                        new SimulatedFileStore(),
                        TestNode.DIRECTORY,
                        options,
                        ReplicationHistoryId.random(new Random(1)),
                        1,
                        List.of(),
                        ShardSequenceVector.ZERO,
                        Clock.systemUTC(),
                        new Random(2))) {
            int length = OperationCodec.encode(TestOperations.set("key", new byte[100]), operation.address());
            WalRecordBuilder slow = new WalRecordBuilder().begin(1).add(1, 1, operation.address(), length);
            long claimed = log.ring.claim((int) slow.bytes());
            long position = log.append(2, 1, 1, operation.address(), length);
            log.requestSync();
            awaitTrue(() -> !log.syncRequested);
            slow.writeTo(log.ring.address(claimed));
            log.ring.publish(claimed, slow.bytes());
            log.endBatch();
            awaitTrue(() -> log.synced() >= position);
        }
    }
}
