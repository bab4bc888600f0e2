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

    private final Map<String, String> all = new LinkedHashMap<>();
    private int chars;

    /** The first value of a name counts. An empty value is left out. */
    void put(String name, String value) {
        if (!value.isEmpty() && all.size() <= LogIngester.ATTRIBUTES_MAX && chars < CHARS_MAX) {
            String key = TextTruncation.cut(name, TEXT_CHARS_MAX);
            String kept = TextTruncation.cut(value, TEXT_CHARS_MAX);
            chars += all.putIfAbsent(key, kept) == null ? key.length() + kept.length() : 0;
        }
    }

    void rename(String name, String other) {
        String value = all.remove(name);
        if (value != null) {
            all.put(other, value);
        }
    }

    void putAll(LogAttributeCollector others) {
        others.all.forEach(this::put);
    }

    /** Empty if it is missing. */
    public String get(String name) {
        return all.getOrDefault(name, "");
    }

    /** The result; nothing may be added afterwards. */
    public Map<String, String> map() {
        return all;
    }

    /** These attributes, and then those of the others that have further names. */
    Map<String, String> over(LogAttributeCollector others) {
        if (all.isEmpty()) {
            return others.all;
        }
        putAll(others);
        return all;
    }

    /** A short name for the values of all attributes, whatever their order. */
    String fingerprint() {
        return fingerprint(all.keySet());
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
