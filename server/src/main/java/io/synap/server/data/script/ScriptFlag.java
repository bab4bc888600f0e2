package io.synap.server.data.script;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** A flag that a script or function declares. */
public enum ScriptFlag {
    NO_WRITES,
    ALLOW_OOM,
    ALLOW_STALE,
    NO_CLUSTER,
    ALLOW_CROSS_SLOT_KEYS;

    static Optional<ScriptFlag> named(String name) {
        return Arrays.stream(values()).filter(flag -> flag.text().equals(name)).findAny();
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
