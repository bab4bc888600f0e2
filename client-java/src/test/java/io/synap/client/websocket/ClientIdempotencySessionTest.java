package io.synap.client.websocket;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The numbers of a session, compared with a simple model. */
final class ClientIdempotencySessionTest {
    private static final System.Logger LOG = System.getLogger(ClientIdempotencySessionTest.class.getName());

    @Test
    void noNumberIsAssignedWhileOneAWindowOlderIsUnanswered() {
        ClientIdempotencySession session = new ClientIdempotencySession();
        for (long i = 1; i <= ClientIdempotencySession.WINDOW; i++) {
            assertThat(session.take()).isEqualTo(i);
        }
        session.done(2);
        assertThat(session.isFull()).isTrue();
        assertThat(session.take()).isZero();
        session.done(1);
        assertThat(session.answeredBelow()).isEqualTo(3);
        assertThat(session.take()).isEqualTo(ClientIdempotencySession.WINDOW + 1L);
        assertThat(session.take()).isEqualTo(ClientIdempotencySession.WINDOW + 2L);
        assertThat(session.take()).isZero();
    }

    @Test
    void theLowestUnansweredNumberIsCorrect() {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        LOG.log(System.Logger.Level.INFO, "ClientIdempotencySessionTest -Dsynap.seed=" + seed);
        Random random = new Random(seed);
        ClientIdempotencySession session = new ClientIdempotencySession();
        TreeSet<Long> open = new TreeSet<>();
        long next = 1;
        for (int i = 0; i < 100_000; i++) {
            if (random.nextInt(100) < 52) {
                boolean full = !open.isEmpty() && next - open.first() >= ClientIdempotencySession.WINDOW;
                assertThat(session.take()).as("seed %d", seed).isEqualTo(full ? 0 : next);
                if (!full) {
                    open.add(next++);
                }
            } else if (!open.isEmpty()) {
                List<Long> some = new ArrayList<>(open.headSet(open.first() + 50));
                long done = random.nextInt(50) == 0 ? open.last() : some.get(random.nextInt(some.size()));
                open.remove(done);
                session.done(done);
            }
            long below = open.isEmpty() ? next : open.first();
            assertThat(session.answeredBelow()).as("seed %d", seed).isEqualTo(below);
        }
    }
}
