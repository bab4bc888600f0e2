package io.synap.logs.ingest.shipper;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;

/** Collects the attributes of a line. Confined to one thread. */
public final class LogAttributeCollector {
    private static final int ATTRIBUTES_MAX = 512;
    private static final int CHARS_MAX = 2 * IngestTextDecoder.BYTES_MAX;

    /** The multiplier of Fibonacci hashing: 2^64 divided by the golden ratio. */
    private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

    private final Map<String, String> attributes = new LinkedHashMap<>();
    private int chars;

    /** Adds an attribute, or throws MALFORMED beyond the limits. The first value for a name wins, and empty values are ignored. */
    void put(String name, String value) {
        if (value.isEmpty() || attributes.putIfAbsent(name, value) != null) {
            return;
        }
        chars += name.length() + value.length();
        if (attributes.size() > ATTRIBUTES_MAX || chars > CHARS_MAX) {
            throw IngestTextDecoder.malformed("there are more than " + ATTRIBUTES_MAX
                    + " attributes, or they have more than " + CHARS_MAX + " characters");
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
