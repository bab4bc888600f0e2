package io.synap.server.core.hook;

import java.util.Locale;

/** The types of hook. */
public enum HookType {
    CONNECT,
    SUBSCRIBE,
    PUBLISH,
    DISCONNECT;

    /** The hook's name in requests and metrics. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
