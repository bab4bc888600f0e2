package io.synap.engine.queue;

/** The state of a message. Thread-safe. Codes are part of the on-disk format. */
public enum QueueMessageState {
    /** The message can be received. */
    READY(0),
    /** The message can be received when its delay has ended. */
    DELAYED(1),
    /** The message waits until an older message with the same ordering key is processed. */
    WAITING(2),
    /** The message is leased to a consumer. */
    LEASED(3),
    /** The message is a dead letter. */
    DEAD(4);

    private static final QueueMessageState[] ALL = values();

    static final int COUNT = 5;

    private final int code;

    QueueMessageState(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static QueueMessageState ofCode(int code) {
        return ALL[code];
    }
}
