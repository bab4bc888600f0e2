package io.synap.logs.assistant;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.synap.extension.storage.RoomHandle;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Caches prompts until a room that holds their evidence changes, which speeds up response cache lookups. Thread-safe.
 */
final class PromptCache {
    /** @param sources see {@link AssistantEvidence#sources}; must not be modified */
    record Prepared(AssistantPrompt prompt, ObjectNode sources) {}

    /**
     * @param versions the versions of the analysis, classification and knowledge rooms
     * @param state the version of the pattern state room
     */
    private record CacheEntry(Prepared prepared, List<String> versions, String state) {}

    private static final int CHARS_MAX = 2 << 20;

    /** The TTL covers changes that touch none of these rooms, such as deleting the project of a public entry. */
    private static final Duration AGE_MAX = Duration.ofMinutes(1);

    private final LogProjectStore store;
    private final Cache<AssistantQuery, CacheEntry> cache = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(AGE_MAX)
            .maximumWeight(CHARS_MAX)
            .weigher((AssistantQuery query, CacheEntry cached) ->
                    query.toString().length()
                            + cached.prepared().prompt().message().length())
            .build();

    PromptCache(LogProjectStore store) {
        this.store = store;
    }

    boolean has(AssistantQuery query) {
        return cache.getIfPresent(query) != null;
    }

    Prepared get(AssistantQuery query, Supplier<Prepared> builder) {
        LogProjectRooms rooms = store.rooms(query.project());
        List<String> versions = Stream.of(
                        rooms.analyses(), rooms.classifications(), rooms.room(LogProjectRooms.KNOWLEDGE))
                .map(PromptCache::version)
                .toList();
        String state = version(rooms.state());
        CacheEntry cached = cache.getIfPresent(query);
        if (cached == null
                || !cached.versions().equals(versions)
                || (isLive(query, cached.prepared()) && !cached.state().equals(state))) {
            // Build the prompt outside the cache's lock, so that other requests are not blocked.
            cached = new CacheEntry(builder.get(), versions, state);
            cache.put(query, cached);
        }
        return cached.prepared();
    }

    /** Whether the prompt depends on live patterns instead of an immutable analysis. */
    private static boolean isLive(AssistantQuery query, Prepared prepared) {
        return !prepared.sources().hasNonNull("analysis")
                || (query.analysis().isEmpty() && !query.patternId().isEmpty());
    }

    /** Returns a token that changes with the room's content, or an empty string if the room does not exist. */
    private static String version(RoomHandle room) {
        return room.infoIfExists()
                .map(info -> info.epoch() + " " + info.nextOffset() + " " + info.length())
                .orElse("");
    }
}
