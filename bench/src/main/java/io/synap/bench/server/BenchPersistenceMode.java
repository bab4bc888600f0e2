package io.synap.bench.server;

import java.util.List;

/** The persistence that a row requires, with the settings for each server. */
public enum BenchPersistenceMode {
    NONE,
    EVERYSEC,
    ALWAYS;

    /** Synap's settings as {@code path=value} for {@code --set}. */
    List<String> settings() {
        return switch (this) {
            case NONE -> List.of("persistence.enabled=false");
            case EVERYSEC -> List.of("persistence.enabled=true", "persistence.fsync=everysec");
            case ALWAYS -> List.of("persistence.enabled=true", "persistence.fsync=always");
        };
    }

    List<String> redisOptions() {
        return switch (this) {
            case NONE -> List.of("--appendonly", "no");
            case EVERYSEC -> List.of("--appendonly", "yes", "--appendfsync", "everysec");
            case ALWAYS -> List.of("--appendonly", "yes", "--appendfsync", "always");
        };
    }
}
