package io.synap.protocol.table;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All mappings from JSON commands to Redis commands: collections, bitmaps, HyperLogLog, geo and scripts. Immutable. */
public final class RespCommandMappings {
    public static final List<RespCommandMapping> ALL = Stream.of(
                    HashRespMappings.ALL,
                    ListRespMappings.ALL,
                    SetRespMappings.ALL,
                    SortedSetRespMappings.ALL,
                    BitmapRespMappings.ALL,
                    GeoRespMappings.ALL,
                    ScriptRespMappings.ALL)
            .flatMap(List::stream)
            .flatMap(RespCommandMapping::expandAliases)
            .toList();

    private static final Map<String, RespCommandMapping> BY_NAME =
            ALL.stream().collect(Collectors.toUnmodifiableMap(RespCommandMapping::name, Function.identity()));

    private RespCommandMappings() {}

    /** Returns the mapping of a command, or null if it has none. */
    public static @Nullable RespCommandMapping find(String name) {
        return BY_NAME.get(name);
    }
}
