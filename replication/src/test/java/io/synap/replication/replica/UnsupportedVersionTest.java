package io.synap.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Clock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replicas and primaries whose version is below {@link UnsupportedVersionException#LEVEL_MIN}. */
final class UnsupportedVersionTest {
    private static final String ADVICE = "upgrade all servers to 1.2 first";

    private final ReplicaPair pair = new ReplicaPair(1, true);

    UnsupportedVersionTest() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        pair.close();
    }

    /** The oldest replicas omit their level, which is the last four bytes of the handshake. */
    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "4, false"})
    void replicaIsToldHowToUpgradeEvenIfItCouldReadTheData(int omittedBytes, boolean isProbe) throws IOException {
        pair.level = 1;
        ReplicationLink link = pair.connect();
        ReplicationChannel channel = new ReplicationChannel(link);
        var challenge = (ReplicationMessage.Challenge) requireNonNull(channel.receive());
        ReplicationMessage hello = olderReplica().respond(challenge, /* replaces= */ false, isProbe);

        link.send(MessageForger.truncate(firstFrame(hello), omittedBytes));
        var _ = pair.stepSender();

        assertThat(channel.receive()).isInstanceOfSatisfying(ReplicationMessage.Refusal.class, refusal -> {
            assertThat(refusal.isPermanent()).isTrue();
            assertThat(refusal.reason()).contains(ADVICE);
        });
        assertThat(pair.replicas.status()).isEmpty();
    }

    /** An older primary omits the limit of requests, which is the last four bytes of its offer. */
    @Test
    void offerOfAFullSyncIsRefused() throws IOException {
        MemoryLink[] ends = MemoryLink.pair("primary", "replica");

        ends[0].send(
                MessageForger.truncate(firstFrame(new ReplicationMessage.HistoryFilesOffered(new byte[32], 4)), 4));

        assertThatThrownBy(new ReplicationChannel(ends[1])::receive).hasMessageContaining(ADVICE);
    }

    private ReplicaHandshake olderReplica() {
        return new ReplicaHandshake(
                pair.replica.persistence().replicationStorage(1),
                new ReplicaOptions(
                        new ReplicationSecret(pair.secret),
                        "older",
                        new ClientPorts(3, 4),
                        "id",
                        ReplicaPair.FOLLOWING,
                        UnsupportedVersionException.LEVEL_MIN - 1,
                        Clock.systemUTC(),
                        pair.random,
                        () -> {}));
    }

    private static byte[] firstFrame(ReplicationMessage message) throws IOException {
        MemoryLink[] ends = MemoryLink.pair("sender", "receiver");
        new ReplicationChannel(ends[0]).send(message);
        return requireNonNull(ends[1].receive());
    }
}
