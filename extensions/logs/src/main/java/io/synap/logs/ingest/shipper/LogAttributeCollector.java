package io.synap.logs.ingest.shipper;

import io.synap.extension.text.TextTruncation;
import io.synap.logs.ingest.LogIngester;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Collects the attributes of a line. It keeps a little more than the ingester allows, so that the ingester cuts them
 * and counts that. Confined to one thread.
 */
public final class LogAttributeCollector {
    private static final int TEXT_CHARS_MAX = LogIngester.ATTRIBUTE_CHARS_MAX + 1;
    private static final int CHARS_MAX = 4 * TEXT_CHARS_MAX;
    private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

    private final Map<String, String> attributes = new LinkedHashMap<>();
    private int chars;

    /** The first value of a name counts. An empty value is left out. */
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

    /** Empty if it is missing. */
    public String get(String name) {
        return attributes.getOrDefault(name, "");
    }

    /** The result; nothing may be added afterwards. */
    public Map<String, String> map() {
        return attributes;
    }

    /** These attributes, and then those of the others that have further names. */
    Map<String, String> withDefaults(LogAttributeCollector defaults) {
        if (attributes.isEmpty()) {
            return defaults.attributes;
        }
        putAll(defaults);
        return attributes;
    }

    /** A short name for the values of all attributes, whatever their order. */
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
