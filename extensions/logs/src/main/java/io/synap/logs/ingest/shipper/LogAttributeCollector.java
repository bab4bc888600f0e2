package io.synap.logs.ingest.shipper;

import io.synap.extension.text.TextTruncation;
import io.synap.logs.ingest.LogIngester;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Collects the attributes of a line. Its limits are above the ingester's, so that the ingester truncates the attributes
 * and counts the truncation. Confined to one thread.
 */
public final class LogAttributeCollector {
    private static final int TEXT_CHARS_MAX = LogIngester.ATTRIBUTE_CHARS_MAX + 1;
    private static final int CHARS_MAX = 4 * TEXT_CHARS_MAX;

    /** The multiplier of Fibonacci hashing: 2^64 divided by the golden ratio. */
    private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

    private final Map<String, String> attributes = new LinkedHashMap<>();
    private int chars;

    /** Adds an attribute. The first value for a name wins, and empty values are ignored. */
    void put(String name, String value) {
        if (!value.isEmpty() && attributes.size() <= LogIngester.ATTRIBUTES_MAX && chars < CHARS_MAX) {
            String key = TextTruncation.truncate(name, TEXT_CHARS_MAX);
            String truncatedValue = TextTruncation.truncate(value, TEXT_CHARS_MAX);
            chars += attributes.putIfAbsent(key, truncatedValue) == null ? key.length() + truncatedValue.length() : 0;
        }
    }

    void rename(String name, String newName) {
        String value = attributes.remove(name);
        if (value != null) {
            attributes.put(newName, value);
        }
    }

    void putAll(LogAttributeCollector others) {
        others.attributes.forEach(this::put);
    }

    /** Returns the attribute's value, or an empty string if it is absent. */
    public String get(String name) {
        return attributes.getOrDefault(name, "");
    }

    /** The result; nothing may be added afterwards. */
    public Map<String, String> map() {
        return attributes;
    }

    /** Returns these attributes, followed by the defaults that they do not override. */
    Map<String, String> withDefaults(LogAttributeCollector defaults) {
        if (attributes.isEmpty()) {
            return defaults.attributes;
        }
        putAll(defaults);
        return attributes;
    }

    /** An order-independent hash of all attribute names and values. */
    String fingerprint() {
        return fingerprint(attributes.keySet());
    }

    String fingerprint(Collection<String> names) {
        long sum = 0;
        for (String name : names) {
            long hash = ((long) name.hashCode() << Integer.SIZE ^ get(name).hashCode()) * GOLDEN_RATIO;
            sum += hash ^ hash >>> Integer.SIZE;
        }
        return Long.toHexString(sum);
    }
}
