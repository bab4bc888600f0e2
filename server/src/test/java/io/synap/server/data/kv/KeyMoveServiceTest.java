package io.synap.server.data.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.kv.KeyMoveService.Kind;
import io.synap.server.data.kv.KeyMoveService.MoveRequest;
import io.synap.server.data.kv.KeyMoveService.StagedMove;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class KeyMoveServiceTest {
    @Test
    void copyOfLargeKeyFailsIfPrimaryStepsDownMidway() throws IOException {
        TestServer server = TestServer.start("persistence.enabled=false");
        try (RespClient redis = new RespClient(server.respPort())) {
            Stream<String> members = IntStream.range(0, 10_000).mapToObj(Integer::toString);
            redis.call(Stream.concat(Stream.of("SADD", "large"), members).toArray(String[]::new));
            DataNode node = server.node();
            MoveRequest copy = new MoveRequest(Kind.COPY, name("large"), name("copy"), 1, false);
            KeyMoveService moves = new KeyMoveService(node.newAccessor());

            try (StagedMove staged = Objects.requireNonNull(moves.beginStagingIfLarge(copy))) {
                assertThat(staged.stageNextChunk()).isFalse();
                node.changeRole(ReplicationRole.LOADING);

                assertThat(staged.stageNextChunk()).isTrue();
                assertThatExceptionOfType(SynapException.class).isThrownBy(staged::execute);
            }
        } finally {
            server.close();
        }
    }

    private static NativeByteString name(String text) {
        return new NativeByteString().set(text);
    }
}
