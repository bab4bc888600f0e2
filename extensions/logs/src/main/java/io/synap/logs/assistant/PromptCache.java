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

/** Keeps the latest prompts while the rooms of their evidence are unchanged, so that a cached answer is found fast. Thread-safe. */
final class PromptCache {
    /** @param sources see {@link AssistantEvidence#sources}. Nobody changes them */
    record Prepared(AssistantPrompt prompt, ObjectNode sources) {}

    /** @param state the version of the patterns; {@code versions} are those of the other rooms */
    private record CacheEntry(Prepared prepared, List<String> versions, String state) {}

    private static final int CHARS_MAX = 2 << 20;

    /** For what changes no room, such as the deletion of the project of a public entry. */
    private static final Duration AGE_MAX = Duration.ofMinutes(1);

    private final LogProjectStore store;
    private final Cache<AssistantQuery, CacheEntry> cache = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(AGE_MAX)
            .maximumWeight(CHARS_MAX)
            .weigher((AssistantQuery query, CacheEntry cached) -> query.toString().length()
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
        List<String> versions = Stream.of(rooms.analyses(), rooms.classes(), rooms.room(LogProjectRooms.KNOWLEDGE))
                .map(PromptCache::version)
                .toList();
        String state = version(rooms.state());
        CacheEntry cached = cache.getIfPresent(query);
        if (cached == null
                || !cached.versions().equals(versions)
                || (isLive(query, cached.prepared()) && !cached.state().equals(state))) {
            // A prompt is made outside of the cache, whose lock would hold up others.
            cached = new CacheEntry(builder.get(), versions, state);
            cache.put(query, cached);
        }
        return cached.prepared();
    }

    /** Whether further records change the prompt. They do not change an analysis. */
    private static boolean isLive(AssistantQuery query, Prepared prepared) {
        return !prepared.sources().hasNonNull("analysis")
                || (query.analysis().isEmpty() && !query.patternId().isEmpty());
    }

    /** Empty if the room does not exist. */
    private static String version(RoomHandle room) {
        return room.infoIfExists()
                .map(info -> info.epoch() + " " + info.nextOffset() + " " + info.length())
                .orElse("");
    }
}
