package io.synap.bench.soak;

import io.synap.bench.soak.SoakFindings.Kind;
import io.synap.client.room.RoomItem;
import java.util.function.Consumer;

/**
 * Checks that one subscriber receives the events of a room once, in the order of their writes, and without a gap. The
 * verifier detects an event that is skipped silently. Confined to its subscription.
 */
final class RoomSequenceCheck implements Consumer<RoomItem<String>> {
    private final SoakContext run;
    private final String name;
    private final AckedWriteVerifier verifier;
    private long lastOffset = -1;
    private long lastNumber = -1;

    RoomSequenceCheck(SoakContext run, String name, AckedWriteVerifier verifier) {
        this.run = run;
        this.name = name;
        this.verifier = verifier;
    }

    @Override
    public void accept(RoomItem<String> item) {
        if (item instanceof RoomItem.Event<String> event) {
            checkEvent(event.event().offset(), event.event().value());
        } else if (item instanceof RoomItem.NotRecovered<String> && !run.plan().syncsWrites()) {
            // Without fsync, a killed server can lose events and fail to resume the subscription, so the order check
            // starts over.
            lastOffset = -1;
            lastNumber = -1;
        } else if (run.plan().syncsWrites()) {
            run.findings().fault(Kind.ERROR, name + ": the subscription was not continuous: " + item);
        }
    }

    void checkEvent(long offset, String value) {
        long number = AckedWriteVerifier.parseNumber(value);
        // A retried write can be stored twice, at two offsets. This is allowed only without fsync, because a killed
        // server can then lose the idempotency state that detects the retry.
        if (offset <= lastOffset || (number <= lastNumber && run.plan().syncsWrites())) {
            String text = "%s: received write %d at offset %d after write %d at offset %d"
                    .formatted(name, number, offset, lastNumber, lastOffset);
            run.findings().fault(Kind.ERROR, text);
        }
        lastOffset = offset;
        lastNumber = number;
        verifier.onDelivery(value);
    }
}
