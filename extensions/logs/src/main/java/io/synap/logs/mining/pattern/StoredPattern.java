package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.ObjectReader;
import io.synap.extension.text.SnakeCaseJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A pattern as it is stored. The parts of a merged pattern are stored one by one, so that the merge can be undone. Immutable.
 *
 * @param mined null for a pattern that a split has made
 * @param statistics as {@link PatternStatistics#compress} gives them
 */
@SuppressWarnings("ArrayRecordComponent") // only serialized, never compared
record StoredPattern(Head head, LogPattern.@Nullable Stored mined, byte[] statistics) {
    /**
     * The summary, serialized first so that listings can skip the rest.
     *
     * @param pieces the template, encoded as in {@link TokenizedTemplate}
     * @param formerIds the ids of the patterns that this one replaced
     * @param splitFrom the id of the pattern that it was split from; otherwise empty
     */
    record Head(
            String id,
            String pieces,
            long count,
            long firstSeenMs,
            long lastSeenMs,
            Map<String, Long> levels,
            List<String> formerIds,
            String splitFrom,
            @Nullable PatternOverrides edits) {
        PatternOverrides editsOrNone() {
            return Objects.requireNonNullElse(edits, PatternOverrides.NONE);
        }
    }

    private static final ObjectReader HEAD = SnakeCaseJson.MAPPER.readerFor(Head.class);

    static StoredPattern read(byte[] stored) {
        return SnakeCaseJson.read(stored, StoredPattern.class);
    }

    /**
     * Serializes to JSON with a trailing line feed, which makes a room return it as text instead of parsing it on every
     * read.
     */
    byte[] write() {
        byte[] json = SnakeCaseJson.write(this);
        byte[] line = Arrays.copyOf(json, json.length + 1);
        line[json.length] = '\n';
        return line;
    }

    static Head readHead(byte[] stored) {
        try (JsonParser json = SnakeCaseJson.MAPPER.createParser(stored)) {
            json.nextToken();
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                json.nextToken();
                if (json.currentName().equals("head")) {
                    return HEAD.readValue(json);
                }
                json.skipChildren();
            }
            throw new IOException("a stored pattern has no head");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
