package io.synap.cli.output;

import io.synap.client.wire.Value;
import java.util.LinkedHashMap;
import java.util.Map;

/** Builds a structured result value for printing. Confined to its owner. */
public final class CliResultBuilder {
    private final Map<String, Value> members = new LinkedHashMap<>();

    public CliResultBuilder text(String name, String value) {
        return value(name, new Value.Text(value));
    }

    public CliResultBuilder number(String name, long value) {
        return value(name, new Value.Whole(value));
    }

    public CliResultBuilder flag(String name, boolean value) {
        return value(name, new Value.Flag(value));
    }

    public CliResultBuilder value(String name, Value value) {
        members.put(name, value);
        return this;
    }

    /** Adds all members of another object. */
    public CliResultBuilder addAll(Value object) {
        members.putAll(object.members());
        return this;
    }

    public Value build() {
        return new Value.Structure(new LinkedHashMap<>(members));
    }
}
