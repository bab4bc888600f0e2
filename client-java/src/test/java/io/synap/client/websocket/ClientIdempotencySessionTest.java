package io.synap.client.websocket;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Checks the request sequence numbers of an idempotency session against a reference model. */
final class ClientIdempotencySessionTest {
    private static final System.Logger LOG = System.getLogger(ClientIdempotencySessionTest.class.getName());

    @Test
    void atTheInFlightLimitNoSequenceNumberIsIssuedUntilTheOldestRequestCompletes() {
        ClientIdempotencySession session = new ClientIdempotencySession();
        for (long i = 1; i <= ClientIdempotencySession.WINDOW; i++) {
            assertThat(session.nextSequence()).isEqualTo(i);
        }
        session.release(2);
        assertThat(session.isFull()).isTrue();
        assertThat(session.nextSequence()).isZero();
        session.release(1);
        assertThat(session.lowWaterMark()).isEqualTo(3);
        assertThat(session.nextSequence()).isEqualTo(ClientIdempotencySession.WINDOW + 1L);
        assertThat(session.nextSequence()).isEqualTo(ClientIdempotencySession.WINDOW + 2L);
        assertThat(session.nextSequence()).isZero();
    }

    @Test
    void lowestPendingSequenceNumberMatchesReferenceModel() {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        LOG.log(System.Logger.Level.INFO, "ClientIdempotencySessionTest -Dsynap.seed=" + seed);
        Random random = new Random(seed);
        ClientIdempotencySession session = new ClientIdempotencySession();
        TreeSet<Long> open = new TreeSet<>();
        long next = 1;
        for (int i = 0; i < 100_000; i++) {
            if (random.nextInt(100) < 52) {
                boolean full = !open.isEmpty() && next - open.first() >= ClientIdempotencySession.WINDOW;
                assertThat(session.nextSequence()).as("seed %d", seed).isEqualTo(full ? 0 : next);
                if (!full) {
                    open.add(next++);
                }
            } else if (!open.isEmpty()) {
                List<Long> some = new ArrayList<>(open.headSet(open.first() + 50));
                long done = random.nextInt(50) == 0 ? open.last() : some.get(random.nextInt(some.size()));
                open.remove(done);
                session.release(done);
            }
            long below = open.isEmpty() ? next : open.first();
            assertThat(session.lowWaterMark()).as("seed %d", seed).isEqualTo(below);
        }
    }
}
