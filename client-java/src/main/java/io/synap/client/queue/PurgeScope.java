package io.synap.client.queue;

/** Which messages a purge removes. */
public enum PurgeScope {
    /** Waiting messages, including delayed ones. */
    READY("ready"),
    /** All messages: waiting, in flight and dead-lettered. */
    ALL("all"),
    /** Only dead letters. */
    DEAD("dead");

    private final String text;

    PurgeScope(String text) {
        this.text = text;
    }

    /** The name in the protocol. */
    String text() {
        return text;
    }
}
