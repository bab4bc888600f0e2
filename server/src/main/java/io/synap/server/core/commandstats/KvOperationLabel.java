package io.synap.server.core.commandstats;

import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The values of the label {@code operation}. All other commands are counted as {@link #OTHER}. */
public enum KvOperationLabel {
    GET,
    SET,
    DELETE,
    EXISTS,
    MGET,
    MSET,
    MDEL,
    INCR,
    INCRFLOAT,
    APPEND,
    STRLEN,
    GETRANGE,
    SETRANGE,
    GETSET,
    EXPIRE,
    PERSIST,
    TTL,
    TYPE,
    RENAME,
    COPY,
    SCAN,
    KEYS,
    RANDOMKEY,
    DBSIZE,
    FLUSH,
    OTHER;

    private static final Map<String, KvOperationLabel> BY_LABEL =
            Stream.of(values()).collect(Collectors.toMap(KvOperationLabel::label, Function.identity()));

    private final String label = name().toLowerCase(Locale.ROOT);

    /** The constant with this label, or {@link #OTHER}; case-sensitive. */
    public static KvOperationLabel ofLabel(String label) {
        return BY_LABEL.getOrDefault(label, OTHER);
    }

    String label() {
        return label;
    }
}
