package io.synap.server.core.hook;

import java.util.Locale;

/** The types of hook. */
public enum HookType {
    CONNECT,
    SUBSCRIBE,
    PUBLISH,
    DISCONNECT;

    /** Its name in calls and in metrics. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
