package io.synap.engine.queue;

/** The events in a message's history. Thread-safe. Codes are part of the on-disk format: never reused. */
public enum DeliveryHistoryEventType {
    NACKED(1, "nacked"),
    LEASE_EXPIRED(2, "lease_expired"),
    REJECTED(3, "rejected"),
    /** Its time to live ended. */
    EXPIRED(4, "expired"),
    /** The queue was full, and this was its oldest message. */
    DROPPED(5, "dropped"),
    /** It was a dead letter and was published again. */
    REDRIVEN(6, "redriven"),
    /** Its consumer gave it back before it started to process it. */
    RELEASED(7, "released"),
    /** Its consumer's subscription or connection ended. */
    SUBSCRIPTION_ENDED(8, "subscription_ended");

    private static final DeliveryHistoryEventType[] ALL = values();

    private final int code;
    private final String text;

    DeliveryHistoryEventType(int code, String text) {
        this.code = code;
        this.text = text;
    }

    /** The text for clients. */
    public String text() {
        return text;
    }

    /** The code on disk, from 1. */
    int code() {
        return code;
    }

    static DeliveryHistoryEventType ofCode(int code) {
        return ALL[code - 1];
    }
}
