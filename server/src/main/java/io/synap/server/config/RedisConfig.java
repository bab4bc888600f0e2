package io.synap.server.config;

import io.synap.protocol.resp.Glob;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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
    private final LiveSettings live;
    private final SequencedMap<String, RedisConfigParameter> parameters = RedisConfigParameter.all();

    public RedisConfig(LiveSettings live) {
        this.live = live;
    }

    /** The parameters whose names match a glob pattern, with their values; ignores case. */
    public SequencedMap<String, String> get(String pattern) {
        Glob names = new Glob(pattern.toLowerCase(Locale.ROOT).getBytes(StandardCharsets.ISO_8859_1));
        SequencedMap<String, String> found = new LinkedHashMap<>();
        parameters.forEach((name, parameter) -> {
            if (names.matches(name)) {
                found.put(name, parameter.value(live.config()));
            }
        });
        return found;
    }

    /** Whether the parameter stands for a setting that can change, and that a cluster does not replicate. */
    public boolean isNodeSetting(String name) {
        return parameters.get(name.toLowerCase(Locale.ROOT)) instanceof RedisConfigParameter.Live changeable
                && !live.isReplicated(changeable.path());
    }

    /** Changes one parameter. Returns the error line, or empty on success. */
    public Optional<String> set(String name, String value) {
        return set(List.of(name, value));
    }

    /**
     * Changes several parameters, all or none.
     *
     * @param pairs alternating names and values
     * @return the error line without its leading minus, or empty on success
     */
    public Optional<String> set(List<String> pairs) {
        return set(pairs, live::change);
    }

    /** As {@link #set(List)}, but completes when a cluster has committed the replicated settings. */
    public CompletableFuture<Optional<String>> commit(List<String> pairs) {
        List<CompletableFuture<Void>> commits = new ArrayList<>();
        Optional<String> error =
                set(pairs, changes -> commits.add(live.commit(changes).toCompletableFuture()));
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
            String value = pairs.get(i + 1);
            RedisConfigParameter parameter = parameters.get(name);
            if (parameter == null) {
                return Optional.of(
                        "ERR Unknown option or number of arguments for CONFIG SET - '%s'".formatted(pairs.get(i)));
            }
            String problem = seen.put(name, value) == null ? plan(parameter, value, changes) : "duplicate parameter";
            if (problem != null) {
                return failed(name, problem);
            }
        }
        try {
            apply.accept(changes);
            return Optional.empty();
        } catch (ConfigException e) {
            return failed(seen.keySet().iterator().next(), e.problems().getFirst());
        }
    }

    private @Nullable String plan(RedisConfigParameter parameter, String value, Map<String, String> changes) {
        boolean same = value.equals(parameter.value(live.config()));
        return switch (parameter) {
            case RedisConfigParameter.Ignored _ -> null;
            case RedisConfigParameter.Fixed _ -> same ? null : "can't set immutable config";
            case RedisConfigParameter.Live changeable -> {
                Optional<String> translated = changeable.translated(value);
                translated.ifPresent(text -> changes.put(changeable.path(), text));
                yield same || translated.isPresent() ? null : changeable.complaint();
            }
        };
    }

    private static Optional<String> failed(String name, String problem) {
        return Optional.of("ERR CONFIG SET failed (possibly related to argument '%s') - %s".formatted(name, problem));
    }
}
