package io.synap.analysis.index;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.Request;
import io.synap.analysis.pattern.StoredPatterns;
import io.synap.analysis.records.RecordQuery;
import io.synap.analysis.records.RecordQuery.Found;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.ProjectRooms;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Compiles record filters to predicates, with the same semantics as in lists. Confined to one thread, which may wait.
 */
final class Filters {
    private static final String PATTERN = "pattern_id";
    /** All patterns can be read for each. */
    private static final int PATTERN_IDS_MAX = 32;

    private final StoredPatterns patterns;
    private int patternIds;

    Filters(ProjectRooms rooms) {
        patterns = new StoredPatterns(rooms);
    }

    /** @throws SynapException INVALID_ARGUMENT */
    Condition of(String field, String operator, JsonNode argument) {
        ObjectNode one = Json.MAPPER.createObjectNode().set(field + "__" + operator, argument);
        Predicate<Found> filter = RecordQuery.filter(one);
        if (!Documents.isIndexed(field)) {
            return new Condition.Unindexed(filter);
        }
        if (field.equals("level") || !Set.of("eq", "ne", "in").contains(operator)) {
            return new Condition.Value(field, RecordQuery.FIELDS.filterOfTexts(field, operator, argument), null);
        }
        List<String> values = argument.isArray()
                ? argument.valueStream().map(JsonNode::asText).toList()
                : operator.equals("in") ? List.of(argument.asText().split(",", -1)) : List.of(argument.asText());
        Condition among = field.equals(PATTERN) ? ofPatterns(values) : Condition.Value.among(field, Set.copyOf(values));
        return operator.equals("ne") ? new Condition.Not(among) : among;
    }

    /** The records of these patterns, and of those that were merged into them. */
    Condition ofPatterns(Collection<String> ids) {
        patternIds += ids.size();
        if (patternIds > PATTERN_IDS_MAX) {
            throw Request.invalid("a search names at most " + PATTERN_IDS_MAX + " patterns");
        }
        Set<String> all = new HashSet<>();
        ids.forEach(id -> all.addAll(id.isEmpty() ? Set.of(id) : patterns.ids(id)));
        return Condition.Value.among(PATTERN, all);
    }
}
