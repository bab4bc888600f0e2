package io.synap.server.cluster.grid;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.server.lifecycle.InMemoryGrid;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SignedGridTest {
    private final InMemoryGrid network = new InMemoryGrid();
    private final SignedGrid sender = network.join(node("a"), "secret");
    private final SignedGrid receiver = network.join(node("b"), "secret");
    private final List<String> received = new CopyOnWriteArrayList<>();

    private static GridNode node(String name) {
        return new GridNode(name, "main", name + ":15700");
    }

    @BeforeEach
    void listen() {
        var _ = receiver.consume("hint", (from, body) -> received.add(from.name() + " " + new String(body, UTF_8)));
    }

    @AfterEach
    void close() {
        network.close();
    }

    private void publish(SignedGrid from, String topic, String body) {
        assertThat(from.publish(topic, body.getBytes(UTF_8))).isTrue();
        network.flush();
    }

    @Test
    void broadcastReachesOnlyOtherNodesThatSubscribedToItsTopic() {
        publish(sender, "hint", "1");
        publish(sender, "quota", "2");
        publish(receiver, "hint", "3");

        assertThat(received).containsExactly("a 1");
    }

    @Test
    void nodeWithAWrongSecretIsNotListedAsAPeerAndItsMessagesAreRejected() {
        publish(network.join(node("c"), "another secret"), "hint", "1");

        assertThat(received).isEmpty();
        assertThat(receiver.others()).containsExactly(node("a"));
        assertThat(receiver.status().foreignNodes()).isEqualTo(1);
        assertThat(receiver.status().rejected()).isEqualTo(1);
    }

    @Test
    void signedInterNodeMessageIsRejectedIfTamperedWithOrTruncated() {
        Supplier<List<byte[]>> captured = network.capture();
        network.loseMessages(true);
        publish(sender, "hint", "1");
        byte[] signed = captured.get().getFirst();

        for (int at = 0; at < signed.length; at++) {
            byte[] altered = signed.clone();
            altered[at] ^= 1;
            network.inject(altered);
            network.inject(Arrays.copyOf(signed, at));
        }

        assertThat(received).isEmpty();
        assertThat(receiver.status().rejected()).isEqualTo(2L * signed.length);
        network.inject(signed);
        assertThat(received).containsExactly("a 1");
    }

    @Test
    void replayedMessageIsRejectedEvenAfterNetworkPartitionHeals() {
        Supplier<List<byte[]>> captured = network.capture();
        publish(sender, "hint", "1");

        network.inject(captured.get().getFirst());
        network.stop();
        network.merge();
        network.inject(captured.get().getFirst());

        assertThat(received).containsExactly("a 1");
    }

    @Test
    void networkSplitAndMergeUpdateNodeListAndNotifyListeners() {
        AtomicInteger changes = new AtomicInteger();
        var _ = receiver.onChange(changes::incrementAndGet);

        network.split(node -> node.name().equals("a"));
        publish(sender, "hint", "lost");
        assertThat(receiver.others()).isEmpty();
        network.merge();
        publish(sender, "hint", "2");

        assertThat(receiver.others()).containsExactly(node("a"));
        assertThat(changes).hasValue(2);
        assertThat(received).containsExactly("a 2");
    }

    @Test
    void oversizedMessageBodyIsRejected() {
        publish(sender, "hint", "x".repeat(ClusterGrid.BODY_BYTES_MAX));

        assertThat(received).hasSize(1);
        assertThatThrownBy(() -> sender.publish("hint", new byte[ClusterGrid.BODY_BYTES_MAX + 1]))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
