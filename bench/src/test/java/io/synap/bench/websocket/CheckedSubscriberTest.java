package io.synap.bench.websocket;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.system.MeasurementException;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class CheckedSubscriberTest {
    @Test
    void lostDuplicateAndReorderedEventsAreCountedSeparately() {
        assertThat(check(received(0, 1, 2))).isEqualTo(new CheckedSubscriber.Totals(3, 0, 0, 0, 0));
        assertThat(check(received(0, 1))).isEqualTo(new CheckedSubscriber.Totals(2, 0, 1, 0, 0));
        assertThat(check(received(0, 1, 1, 2))).isEqualTo(new CheckedSubscriber.Totals(3, 0, 0, 1, 0));
        assertThat(check(received(0, 2, 1))).isEqualTo(new CheckedSubscriber.Totals(3, 0, 0, 0, 1));
    }

    @Test
    void unacknowledgedEventCountsAsLostIfOnlySomeSubscribersReceivedIt() {
        assertThat(check(received(0, 1, 2, 3), received(0, 1, 2)).lost()).isOne();
    }

    @Test
    void resumingASubscriptionDoesNotResetItsDisconnectCount() {
        CheckedSubscriber subscriber = received(0, 1, 2);
        subscriber.onFailure(new MeasurementException("closed"));

        assertThat(subscriber.resume()).isEqualTo("cursor=7-12");
        assertThat(check(subscriber).disconnected()).isOne();
    }

    /** The events 0 to 2 are acknowledged. */
    private static CheckedSubscriber.Totals check(CheckedSubscriber... subscribers) {
        return CheckedSubscriber.check(List.of(subscribers), BitSet.valueOf(new long[] {0b111}));
    }

    private static CheckedSubscriber received(int... events) {
        CheckedSubscriber subscriber = new CheckedSubscriber();
        for (int event : events) {
            byte[] frame =
                    BenchRespClient.ascii("{\"cursor\":\"7-%d\",\"data\":\"@event %d\"}".formatted(10 + event, event));
            subscriber.receive(frame, 0, frame.length);
        }
        return subscriber;
    }
}
