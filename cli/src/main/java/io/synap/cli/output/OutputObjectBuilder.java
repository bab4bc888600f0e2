package io.synap.cli.output;

import io.synap.client.wire.Value;
import java.util.LinkedHashMap;
import java.util.Map;

/** Builds an object. Confined to its owner. */
public final class OutputObjectBuilder {
    private final Map<String, Value> members = new LinkedHashMap<>();

    public OutputObjectBuilder text(String name, String value) {
        return value(name, new Value.Text(value));
    }

    public OutputObjectBuilder number(String name, long value) {
        return value(name, new Value.Whole(value));
    }

    public OutputObjectBuilder flag(String name, boolean value) {
        return value(name, new Value.Flag(value));
    }

    public OutputObjectBuilder value(String name, Value value) {
        members.put(name, value);
        return this;
    }

    /** Adds all members of another object. */
    public OutputObjectBuilder all(Value object) {
        members.putAll(object.members());
        return this;
    }

    public Value make() {
        return new Value.Structure(new LinkedHashMap<>(members));
    }
}
