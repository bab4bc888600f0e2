package io.synap.client.websocket;

import static io.synap.client.websocket.TransportFixtures.READ;
import static io.synap.client.websocket.TransportFixtures.WRITE;
import static io.synap.client.websocket.TransportFixtures.failure;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.error.IndeterminateException;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the retry state of a call, and the error that it gets when its deadline passes without a connection. */
@Timeout(60)
final class OutboundClientCallTest {
    private final SynapClientException migration = SynapClientException.ofServer("SHARD_MOVING", "the shard migrates");
    private final long deadline = System.nanoTime() + MINUTES.toNanos(60);
    private final ClientIdempotencySession session = new ClientIdempotencySession();

    @Test
    void onlyDeduplicatedWritesCountTheirAttempts() {
        for (Command command : List.of(WRITE, Command.idempotent("queue.pause"))) {
            OutboundClientCall write = outbound(command);
            assertThat(List.of(write.nextAttempt(), write.nextAttempt())).containsExactly(1, 2);
        }
        assertThat(outbound(READ).nextAttempt()).isZero();
    }

    @Test
    void longPollWaitsOnlyItsRemainingTimeAfterARefusal() {
        OutboundClientCall poll = longPoll(MINUTES.toMillis(60));
        poll.firstSentNanos = System.nanoTime() - MINUTES.toNanos(10);
        assertThat(nextWaitMillis(poll)).isEqualTo(MINUTES.toMillis(60));

        var _ = poll.backOff(migration);

        assertThat(nextWaitMillis(poll)).isBetween(MINUTES.toMillis(40), MINUTES.toMillis(50));
    }

    @Test
    void retriedPollWithoutAWaitStillDoesNotWait() {
        OutboundClientCall poll = longPoll(0);
        poll.isRetry = true;

        assertThat(nextWaitMillis(poll)).isZero();
    }

    @Test
    void backoffDoublesThreeTimes() {
        OutboundClientCall write = outbound(WRITE);

        assertThat(LongStream.range(0, 5).map(_ -> NANOSECONDS.toMillis(write.backOff(migration))))
                .containsExactly(20L, 40L, 80L, 160L, 160L);
    }

    @Test
    void onlyTheRetryOfADeduplicatedWriteEndsBeforeTheServerForgetsItsSession() {
        OutboundClientCall write = sent(WRITE);
        OutboundClientCall read = sent(READ);
        long limit = write.firstSentNanos + MINUTES.toNanos(9);
        assertThat(write.isDoneOrExpired(limit + 1)).isFalse();

        write.isRetry = true;
        read.isRetry = true;

        assertThat(write.isDoneOrExpired(limit)).isFalse();
        assertThat(write.isDoneOrExpired(limit + 1)).isTrue();
        assertThat(read.isDoneOrExpired(deadline - 1)).isFalse();
        assertThat(read.isDoneOrExpired(deadline)).isTrue();
    }

    @Test
    void unsentCallFailsAsNotConnectedAndReleasesItsSequenceNumber() throws Exception {
        assertThat(failureAtTheDeadline(numbered(WRITE)).code()).isEqualTo("NOT_CONNECTED");
        assertThat(session.lowWaterMark()).isEqualTo(2);
    }

    @Test
    void writeFailsWithItsLastRefusalUnlessAnEarlierAttemptWasLost() throws Exception {
        OutboundClientCall refused = sent(WRITE);
        OutboundClientCall lostAndRefused = sent(WRITE);
        lostAndRefused.isRetry = true;

        var _ = refused.backOff(migration);
        var _ = lostAndRefused.backOff(migration);

        assertThat(failureAtTheDeadline(refused).code()).isEqualTo("SHARD_MOVING");
        assertThat(failureAtTheDeadline(lostAndRefused)).isInstanceOf(IndeterminateException.class);
    }

    private SynapClientException failureAtTheDeadline(OutboundClientCall clientCall) throws Exception {
        ClientCallSender sender = new ClientCallSender(16, 1 << 20, Optional.empty());
        sender.send(clientCall);
        sender.failOverdue(deadline);
        return failure(clientCall.call);
    }

    private OutboundClientCall outbound(Command command) {
        return new OutboundClientCall(new Call<>(command, Arguments.none(), WireValue::tree, deadline), null);
    }

    private OutboundClientCall numbered(Command command) {
        OutboundClientCall clientCall = outbound(command);
        clientCall.session = session;
        clientCall.sequence = session.nextSequence();
        return clientCall;
    }

    private OutboundClientCall sent(Command command) {
        OutboundClientCall clientCall = outbound(command);
        clientCall.id = 1;
        clientCall.firstSentNanos = deadline - MINUTES.toNanos(60);
        clientCall.nextAttempt();
        return clientCall;
    }

    private OutboundClientCall longPoll(long waitMillis) {
        Arguments arguments = Arguments.none().integer("wait_ms", waitMillis);
        return new OutboundClientCall(
                new Call<>(Command.inSession("queue.receive"), arguments, WireValue::tree, deadline, true), null);
    }

    private static long nextWaitMillis(OutboundClientCall poll) {
        return ((Value.Whole) poll.nextArguments().get("wait_ms")).value();
    }
}
