package io.synap.server.data.feed;

import io.synap.protocol.command.PermissionDomain;
import java.util.Locale;

/** The kind of object that was changed. */
public enum ChangedObjectType {
    KV(PermissionDomain.KV),
    QUEUE(PermissionDomain.QUEUE),
    STREAM(PermissionDomain.STREAM),
    TOPIC(PermissionDomain.STREAM),
    SYSTEM(PermissionDomain.ADMIN);

    private final String text = name().toLowerCase(Locale.ROOT);
    private final PermissionDomain domain;

    ChangedObjectType(PermissionDomain domain) {
        this.domain = domain;
    }

    /** The resources whose permissions decide who may read its changes. */
    PermissionDomain domain() {
        return domain;
    }

    /** The name in JSON. */
    public String text() {
        return text;
    }
}
