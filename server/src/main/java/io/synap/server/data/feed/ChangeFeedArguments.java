package io.synap.server.data.feed;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Reads the arguments of requests for changes. Stateless. */
final class ChangeFeedArguments {
    private static final int PATTERNS_MAX = 100;
    private static final int PATTERN_CHARS_MAX = 1024;

    private ChangeFeedArguments() {}

    /** Builds a filter from the request's families (object types such as kv or queue) and name patterns. */
    static ChangeFeedFilter filter(CommandCall call) {
        Set<ChangedObjectType> families = EnumSet.noneOf(ChangedObjectType.class);
        for (String name :
                texts(call.arguments(), ChangeFeedDescriptors.FAMILIES.name(), ChangeFeedDescriptors.FAMILY.name())) {
            families.add(family(name));
        }
        return new ChangeFeedFilter(
                        families,
                        validatePatterns(texts(call.arguments(), ChangeFeedDescriptors.MATCH.name())),
                        call.accessFilter().permissions())
                .followingRenewals(call);
    }

    /**
     * Builds the filter of a key watch from at least one key or pattern, and checks the permission for each literal
     * key.
     */
    static ChangeFeedFilter keyFilter(CommandCall call, List<String> keys) {
        if (keys.isEmpty()) {
            throw JsonObjectReader.invalid("'keys' is missing: patterns of the keys to watch");
        }
        ResourceAccessFilter allowed = call.accessFilter();
        NativeByteString name = new NativeByteString();
        keys.stream().filter(key -> !isPattern(key)).forEach(key -> allowed.require(name.set(key)));
        return ChangeFeedFilter.ofKeys(validatePatterns(keys), allowed.permissions())
                .followingRenewals(call);
    }

    private static ChangedObjectType family(String name) {
        for (ChangedObjectType objectType : ChangedObjectType.values()) {
            if (objectType.text().equals(name)) {
                return objectType;
            }
        }
        throw JsonObjectReader.invalid("no family is called '" + JsonObjectReader.shorten(name) + "'; known are "
                + Arrays.stream(ChangedObjectType.values())
                        .map(ChangedObjectType::text)
                        .toList());
    }

    private static List<String> validatePatterns(List<String> patterns) {
        for (String pattern : patterns) {
            if (pattern.length() > PATTERN_CHARS_MAX) {
                throw JsonObjectReader.invalid("a pattern has more than " + PATTERN_CHARS_MAX + " characters");
            }
        }
        return patterns;
    }

    /**
     * Reads the first of the named parameters that is present: a JSON array or string, or a comma-separated list in a
     * query string.
     */
    static List<String> texts(RequestParameters arguments, String... names) {
        for (String name : names) {
            if (!arguments.has(name)) {
                continue;
            }
            if (arguments instanceof JsonObjectReader fields) {
                return fields.requireNode(name).isArray()
                        ? fields.texts(name, PATTERNS_MAX)
                        : List.of(fields.text(name));
            }
            String text = arguments.textOrNull(name);
            List<String> elements = text == null
                    ? List.of()
                    : List.of(text.split(",", -1)).stream()
                            .filter(element -> !element.isEmpty())
                            .toList();
            if (elements.size() > PATTERNS_MAX) {
                throw JsonObjectReader.invalid("'" + name + "' holds more than " + PATTERNS_MAX + " elements");
            }
            return elements;
        }
        return List.of();
    }

    /** Returns the key to which {@code from_version} refers. The list must hold exactly one key without wildcards. */
    static String versionedKey(List<String> keys) {
        if (keys.size() != 1 || isPattern(keys.getFirst())) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "'from_version' requires exactly one key without wildcards");
        }
        return keys.getFirst();
    }

    private static boolean isPattern(String key) {
        return key.chars().anyMatch(ChangeFeedArguments::isWildcard);
    }

    private static boolean isWildcard(int character) {
        return character == '*' || character == '?' || character == '[' || character == '\\';
    }

    /**
     * Returns the shards of the keys that can match; bit i is shard i. A pattern is confined to one shard if a hash tag
     * precedes its wildcards.
     */
    static long shards(List<String> keys) {
        long shards = 0;
        for (String key : keys) {
            String literalPrefix = key.substring(0, (int)
                    key.chars().takeWhile(character -> !isWildcard(character)).count());
            int open = literalPrefix.indexOf('{');
            boolean isSingleShard =
                    literalPrefix.equals(key) || (open >= 0 && literalPrefix.indexOf('}', open) > open + 1);
            shards |= isSingleShard ? CommandShards.maskOf(literalPrefix.getBytes(StandardCharsets.UTF_8)) : -1L;
        }
        return shards;
    }
}
