package io.synap.logs.mining.pattern;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;

/** A pattern from before re-mining, without its statistics. It is stored as JSON. Immutable. */
@JsonAutoDetect(fieldVisibility = JsonAutoDetect.Visibility.ANY)
public final class FormerPattern {
    private final long id;
    private final String pieces;
    private final LogPattern.Stored mined;
    private final boolean edited;

    @JsonCreator
    FormerPattern(
            @JsonProperty("id") long id,
            @JsonProperty("pieces") String pieces,
            @JsonProperty("mined") LogPattern.Stored mined,
            @JsonProperty("edited") boolean edited) {
        this.id = id;
        this.pieces = pieces;
        this.mined = mined;
        this.edited = edited;
    }

    void addTo(PatternMiner miner) {
        miner.restore(id, pieces, mined).setPinned(edited);
    }
}
