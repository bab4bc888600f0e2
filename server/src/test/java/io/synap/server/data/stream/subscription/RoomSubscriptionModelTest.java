package io.synap.server.data.stream.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.data.stream.subscription.RoomSubscriptionFixture.Subscriber;
import io.synap.server.testkit.TestSeed;
import io.synap.testoutput.TestEffort;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.RepeatedTest;

/**
 * Tests random subscribers of a room that is trimmed. Each sees every event exactly once, or gets a gap event with
 * exactly the missed range.
 */
final class RoomSubscriptionModelTest {
    private static final int STEPS = TestEffort.of(500, 1_500);

    /** One subscription of a client and its start offset. */
    private record Stay(Subscriber subscriber, long from) {}

    private final Set<Long> removed = new HashSet<>();
    private final List<Stay> open = new ArrayList<>();
    private final List<Stay> all = new ArrayList<>();

    @RepeatedTest(4)
    void everyEventIsEitherDeliveredExactlyOnceOrReportedAsMissed() {
        SplittableRandom random = new SplittableRandom(TestSeed.get());
        try (RoomSubscriptionFixture lab = new RoomSubscriptionFixture()) {
            lab.create("r", random.nextBoolean() ? 0 : 150, false);
            for (int step = 0; step < STEPS; step++) {
                step(lab, random);
            }
            open.forEach(each -> each.subscriber().give(1 << 20));
            lab.settle();
            lab.settle();
            long end = lab.nextOffset("r");
            all.forEach(each -> check(each, open.contains(each) ? end : -1));
        }
    }

    private void step(RoomSubscriptionFixture lab, SplittableRandom random) {
        long end = lab.nextOffset("r");
        switch (random.nextInt(12)) {
            case 0, 1, 2, 3 -> lab.append("r", 1 + random.nextInt(40), null);
            case 4 -> lab.trim("r", Math.max(0, end - random.nextInt(300)));
            case 5, 6 -> {
                long offset = Math.max(0, end - 1 - random.nextInt(200));
                if (lab.remove("r", offset)) {
                    removed.add(offset);
                }
            }
            case 7 -> begin(lab, "{'room':'r'" + start(random, end) + "}", random);
            case 8 -> comeBack(lab, random);
            default -> {
                if (!open.isEmpty()) {
                    open.get(random.nextInt(open.size())).subscriber().give(random.nextInt(100));
                }
            }
        }
    }

    private static String start(SplittableRandom random, long end) {
        return switch (random.nextInt(3)) {
            case 0 -> ",'from':'first'";
            case 1 -> ",'from':" + Math.max(0, end - random.nextInt(200));
            default -> "";
        };
    }

    private Stay begin(RoomSubscriptionFixture lab, String json, SplittableRandom random) {
        Subscriber subscriber = lab.subscribe(json, random.nextInt(50));
        Stay stay = new Stay(subscriber, subscriber.told.get("offset").asLong());
        open.add(stay);
        all.add(stay);
        return stay;
    }

    private void comeBack(RoomSubscriptionFixture lab, SplittableRandom random) {
        if (open.isEmpty()) {
            return;
        }
        Stay left = open.remove(random.nextInt(open.size()));
        left.subscriber().leave();
        String cursor = left.subscriber().cursor();
        Stay again = begin(lab, "{'room':'r','cursor':'" + cursor + "'}", random);
        if (again.subscriber().told.get("recovered").asBoolean()) {
            assertThat(cursor).endsWith("-" + (again.from() - 1));
        } else {
            assertThat(again.from()).isGreaterThan(Long.parseLong(cursor.substring(cursor.indexOf('-') + 1)) + 1);
        }
    }

    /** @param end the offset that the subscriber must have reached, or -1 if it unsubscribed earlier */
    private void check(Stay stay, long end) {
        long expected = stay.from();
        for (JsonNode each : stay.subscriber().sent()) {
            if (each.get("type").asText().equals("gap")) {
                long from = each.get("from").asLong();
                expected = passOver(expected, from);
                assertThat(from).isEqualTo(expected);
                expected = each.get("to").asLong() + 1;
            } else {
                long offset = each.get("offset").asLong();
                expected = passOver(expected, offset);
                assertThat(offset).isEqualTo(expected);
                expected = offset + 1;
            }
        }
        if (end >= 0) {
            assertThat(passOver(expected, end)).isEqualTo(end);
        }
    }

    /** Skips individually deleted events, which may be missing between two delivered events. */
    private long passOver(long from, long to) {
        long at = from;
        while (at < to && removed.contains(at)) {
            at++;
        }
        return at;
    }
}
