package io.synap.server.core.logging;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;

/**
 * Lets {@code logging.levels} refer to a renamed class or package by the name it had in a released version. Stateless.
 */
final class LoggerAliases {
    private LoggerAliases() {}

    /**
     * Returns the configured levels, plus entries for loggers that are configured under their released name. A level
     * for the current name takes priority.
     */
    static <T> Map<String, T> resolve(Map<String, T> configured) {
        if (configured.isEmpty()) {
            return configured;
        }
        Map<String, T> levels = new HashMap<>(configured);
        Properties aliases = load();
        for (String released : aliases.stringPropertyNames()) {
            String logger = aliases.getProperty(released);
            // Apply the level of the released name, unless the current name has its own level: one configured for a
            // name or package that does not also contain the released name.
            if (nearestAncestor(logger, configured.keySet()).stream()
                    .allMatch(ancestor -> isWithin(released, ancestor))) {
                nearestAncestor(released, configured.keySet())
                        .ifPresent(name -> levels.put(logger, Objects.requireNonNull(configured.get(name))));
            }
        }
        return levels;
    }

    /** Loads the map from released logger names to current names. */
    static Properties load() {
        try (InputStream in =
                Objects.requireNonNull(LoggerAliases.class.getResourceAsStream("logger-aliases.properties"))) {
            Properties aliases = new Properties();
            aliases.load(in);
            return aliases;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Optional<String> nearestAncestor(String logger, Set<String> names) {
        return names.stream().filter(name -> isWithin(logger, name)).max(Comparator.comparingInt(String::length));
    }

    private static boolean isWithin(String logger, String ancestor) {
        return (logger + ".").startsWith(ancestor + ".");
    }
}
