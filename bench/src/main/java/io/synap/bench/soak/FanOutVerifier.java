package io.synap.bench.soak;

import java.io.IOException;
import java.util.List;

/**
 * Verifies that every subscriber receives every write of one publisher. Confined to the publisher's thread.
 *
 * @param subscribers one verifier per subscriber, all expecting the same values
 */
record FanOutVerifier(List<AckedWriteVerifier> subscribers) {
    /**
     * Sends one write that all verifiers track. Each verifier's send action calls the next verifier, and only the
     * innermost one sends to the server.
     */
    void write(AckedWriteVerifier.Write write) throws IOException, InterruptedException {
        AckedWriteVerifier.Write nested = write;
        for (AckedWriteVerifier subscriber : subscribers.subList(1, subscribers.size())) {
            AckedWriteVerifier.Write inner = nested;
            nested = (_, _) -> new DeliveryCheckedLoad(subscriber, inner).step();
        }
        new DeliveryCheckedLoad(subscribers.getFirst(), nested).step();
    }

    /** Waits until each subscriber has received the last writes. */
    void end() throws InterruptedException {
        DeliveryCheckedLoad.await(() ->
                subscribers.stream().allMatch(each -> each.unverified().stream().noneMatch(each::isStillExpected)));
        subscribers.forEach(AckedWriteVerifier::end);
    }

    SoakLoad load(AckedWriteVerifier.Write write) {
        return new SoakLoad() {
            @Override
            public void step() throws IOException, InterruptedException {
                write(write);
            }

            @Override
            public void finish() throws IOException, InterruptedException {
                write(write);
                end();
            }
        };
    }
}
