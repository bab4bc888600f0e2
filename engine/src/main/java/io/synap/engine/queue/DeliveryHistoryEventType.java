package io.synap.engine.queue;

/** The events in a message's history. Thread-safe. Codes are part of the on-disk format: never reused. */
public enum DeliveryHistoryEventType {
    NACKED(1, "nacked"),
    LEASE_EXPIRED(2, "lease_expired"),
    REJECTED(3, "rejected"),
    /** The message's TTL expired. */
    EXPIRED(4, "expired"),
    /** The queue was full, and this was its oldest message. */
    DROPPED(5, "dropped"),
    /** The message was redriven from the dead letters. */
    REDRIVEN(6, "redriven"),
    /** The consumer released the message without starting to process it. */
    RELEASED(7, "released"),
    /** The consumer's subscription or connection ended. */
    SUBSCRIPTION_ENDED(8, "subscription_ended"),
    /** The consumer released the message with a delay. */
    POSTPONED(9, "postponed");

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
