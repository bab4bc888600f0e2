package io.synap.logs.query.logql;

import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Rules for names and sets of labels. Stateless. */
public final class LabelSets {
    private static final int MAP_OVERHEAD_BYTES = 64;
    private static final int LABEL_OVERHEAD_BYTES = 96;
    static final String ERROR = "__error__";
    static final String ERROR_DETAILS = "__error_details__";

    public static final Comparator<SortedMap<String, String>> ORDER = (left, right) -> {
        Iterator<Map.Entry<String, String>> others = right.entrySet().iterator();
        for (Map.Entry<String, String> label : left.entrySet()) {
            if (!others.hasNext()) {
                return 1;
            }
            Map.Entry<String, String> other = others.next();
            int order = label.getKey().equals(other.getKey())
                    ? label.getValue().compareTo(other.getValue())
                    : label.getKey().compareTo(other.getKey());
            if (order != 0) {
                return order;
            }
        }
        return others.hasNext() ? -1 : 0;
    };

    private LabelSets() {}

    /**
     * Converts a key to a valid label name: characters other than ASCII letters and digits become "_", and a leading
     * digit gets a "_" prefix.
     */
    public static String toLabelName(String key) {
        String name = sanitized(key);
        return !name.isEmpty() && LogQlLexer.isDigit(name.charAt(0)) ? "_" + name : name;
    }

    /** Formats labels as a selector: {@code {a="b", c="d"}}. */
    public static String text(Map<String, String> labels) {
        return new TreeMap<>(labels)
                .entrySet().stream()
                        .map(label -> label.getKey() + "=" + GoStringLiterals.quote(label.getValue()))
                        .collect(Collectors.joining(", ", "{", "}"));
    }

    static String sanitized(String key) {
        for (int i = 0; i < key.length(); i++) {
            if (!isNameChar(key.charAt(i))) {
                StringBuilder name = new StringBuilder();
                key.strip()
                        .codePoints()
                        .forEach(codePoint -> name.append(isNameChar(codePoint) ? (char) codePoint : '_'));
                return name.toString();
            }
        }
        return key;
    }

    static boolean isNameChar(int character) {
        return character == '_' || (character < 128 && Character.isLetterOrDigit(character));
    }

    /** An estimate of the heap that the labels take. */
    public static long bytes(Map<String, String> labels) {
        long bytes = MAP_OVERHEAD_BYTES;
        for (Map.Entry<String, String> label : labels.entrySet()) {
            bytes += bytes(label.getKey(), label.getValue());
        }
        return bytes;
    }

    static long bytes(String name, String value) {
        return LABEL_OVERHEAD_BYTES + bytes(name) + bytes(value);
    }

    /** Assumes two bytes per character, which applies to any string with a character outside Latin-1. */
    static long bytes(String text) {
        return 2L * text.length();
    }
}
