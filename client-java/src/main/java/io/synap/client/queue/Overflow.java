package io.synap.client.queue;

/** A queue's overflow policy. */
public enum Overflow {
    /** New messages are rejected with QUEUE_FULL. */
    REJECT("reject"),
    /** The oldest messages become dead letters. */
    DROP_OLDEST("drop_oldest");

    private final String text;

    Overflow(String text) {
        this.text = text;
    }

    /** The name in the protocol. */
    String text() {
        return text;
    }

    static Overflow ofText(String text) {
        return text.equals(DROP_OLDEST.text) ? DROP_OLDEST : REJECT;
    }
}
