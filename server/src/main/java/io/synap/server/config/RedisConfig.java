package io.synap.server.config;

import io.synap.protocol.resp.Glob;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code CONFIG GET} and {@code CONFIG SET}: maps the parameters of Redis to settings. Thread-safe.
 *
 * <p>Source: the pages of the commands on redis.io. Error messages are those of Redis 7.
 */
public final class RedisConfig {
    private final LiveSettings liveSettings;
    private final SequencedMap<String, RedisConfigParameter> parameters = RedisConfigParameter.all();

    public RedisConfig(LiveSettings liveSettings) {
        this.liveSettings = liveSettings;
    }

    /** The parameters whose names match a glob pattern, with their values; ignores case. */
    public SequencedMap<String, String> get(String pattern) {
        Glob glob = new Glob(pattern.toLowerCase(Locale.ROOT).getBytes(StandardCharsets.ISO_8859_1));
        SequencedMap<String, String> matches = new LinkedHashMap<>();
        parameters.forEach((name, parameter) -> {
            if (glob.matches(name)) {
                matches.put(name, parameter.value(liveSettings.config()));
            }
        });
        return matches;
    }

    /** Whether the parameter maps to a setting that can change at runtime and is not replicated in the cluster. */
    public boolean isNodeSetting(String name) {
        return parameters.get(name.toLowerCase(Locale.ROOT)) instanceof RedisConfigParameter.Writable changeable
                && !liveSettings.isReplicated(changeable.path());
    }

    /** Whether the parameter maps to a setting that this server's cluster replicates. */
    public boolean isReplicatedSetting(String name) {
        return parameters.get(name.toLowerCase(Locale.ROOT)) instanceof RedisConfigParameter.Writable changeable
                && liveSettings.isReplicated(changeable.path());
    }

    /**
     * Changes several parameters, all or none, and completes when the cluster has committed the replicated settings.
     *
     * @param pairs alternating names and values
     * @return the error line without its leading minus, or empty on success
     */
    public CompletableFuture<Optional<String>> commit(List<String> pairs) {
        List<CompletableFuture<Void>> commits = new ArrayList<>();
        Optional<String> error =
                set(pairs, changes -> commits.add(liveSettings.commit(changes).toCompletableFuture()));
        return commits.isEmpty()
                ? CompletableFuture.completedFuture(error)
                : commits.getFirst().thenApply(_ -> error);
    }

    private Optional<String> set(List<String> pairs, Consumer<Map<String, String>> apply) {
        if (pairs.isEmpty() || pairs.size() % 2 != 0) {
            return Optional.of("ERR wrong number of arguments for 'config|set' command");
        }
        SequencedMap<String, String> changes = new LinkedHashMap<>();
        Map<String, String> seen = new LinkedHashMap<>();
        for (int i = 0; i < pairs.size(); i += 2) {
            String name = pairs.get(i).toLowerCase(Locale.ROOT);
            if (!parameters.containsKey(name)) {
                return Optional.of(
                        "ERR Unknown option or number of arguments for CONFIG SET - '%s'".formatted(pairs.get(i)));
            }
            if (seen.put(name, pairs.get(i + 1)) != null) {
                return failureReply(name, "duplicate parameter");
            }
        }
        // As in Redis, all names are checked before the first value.
        for (Map.Entry<String, String> pair : seen.entrySet()) {
            String problem =
                    collectChange(Objects.requireNonNull(parameters.get(pair.getKey())), pair.getValue(), changes);
            if (problem != null) {
                return failureReply(pair.getKey(), problem);
            }
        }
        try {
            apply.accept(changes);
            return Optional.empty();
        } catch (ConfigException e) {
            return failureReply(seen.keySet().iterator().next(), e.problems().getFirst());
        }
    }

    /** Adds the parameter's setting to {@code changes}. Returns an error message, or null if the value is accepted. */
    private @Nullable String collectChange(RedisConfigParameter parameter, String value, Map<String, String> changes) {
        boolean isUnchanged = value.equals(parameter.value(liveSettings.config()));
        return switch (parameter) {
            case RedisConfigParameter.Ignored _ -> null;
            case RedisConfigParameter.ReadOnly _ -> isUnchanged ? null : "can't set immutable config";
            case RedisConfigParameter.Writable changeable -> {
                Optional<String> translated = changeable.toSettingText(value);
                translated.ifPresent(text -> changes.put(changeable.path(), text));
                yield isUnchanged || translated.isPresent() ? null : changeable.errorMessage();
            }
        };
    }

    private static Optional<String> failureReply(String name, String problem) {
        return Optional.of("ERR CONFIG SET failed (possibly related to argument '%s') - %s".formatted(name, problem));
    }
}
