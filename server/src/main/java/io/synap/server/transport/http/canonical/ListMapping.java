package io.synap.server.transport.http.canonical;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.command.ListOrder;
import io.synap.protocol.command.Spelling;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.transport.http.canonical.JsonScanner.Span;
import io.synap.server.transport.http.header.QueryString;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds timestamp filters and pagination to the JSON response of a list route whose handler lacks them. Immutable. There
 * are three cases:
 *
 * <ul>
 * <li>The handler paginates itself. Its page is only filtered, so it can become short or empty although it has a
 * cursor.
 * <li>The handler takes {@code offset} and {@code count}. The client's {@code cursor} and {@code limit} are translated
 * to them.
 * <li>The handler returns the whole list, and this class cuts the page from it.
 * </ul>
 *
 * <p>The cursors of this class are either the index of the next item, or {@code id-} followed by the id of the last
 * item (keyset pagination). A field's declared name is the one that the handler uses; its canonical name is the uniform
 * one of the public API, such as {@code created_ms}.
 */
final class ListMapping {
    static final String DATA = "data";

    /** The parameters by which a handler without cursors selects a range of its list. */
    static final Set<String> OFFSET_PARAMETERS = Set.of("offset", "count");

    private static final String METADATA = "metadata";
    private static final String ID_CURSOR_PREFIX = "id-";
    private static final int LIMIT_DEFAULT = 100;
    private static final int LIMIT_MAX = 1000;

    /** The response field that holds the list. */
    private final Field itemsField;

    /** Whether this class paginates the list, because the handler has no cursors. */
    private final boolean addsPagination;

    /** Whether pages are cut by index, or by ascending or descending ID. */
    private final ListOrder order;

    private final boolean handlerTakesOffset;

    /**
     * Whether the response schema requires {@code metadata.total}, so that an unknown total must be null instead of
     * absent.
     */
    private final boolean requiresTotal;

    private final List<String> timestampFields = new ArrayList<>();

    /**
     * The canonical names of the timestamps that the handler cannot filter, keyed by each name that a filter may use.
     */
    private final Map<String, String> timestampFieldByFilterName = new HashMap<>();

    private ListMapping(
            Field itemsField, boolean addsPagination, ListOrder order, FieldSchema query, FieldSchema response) {
        this.itemsField = itemsField;
        this.addsPagination = addsPagination;
        this.order = order;
        this.handlerTakesOffset = addsPagination && query.names().containsAll(OFFSET_PARAMETERS);
        this.requiresTotal = response.fields().stream()
                .filter(field -> field.name().equals(METADATA))
                .flatMap(field ->
                        field.type() instanceof FieldSchema metadata ? metadata.fields().stream() : Stream.empty())
                .anyMatch(field -> field.name().equals("total") && field.required());
        if (itemsField.type() instanceof JsonType.ArrayOf(FieldSchema item)) {
            item.fields().forEach(field -> registerIfTimestamp(field, query));
        }
    }

    /** Creates the mapping of a route; returns null if the route does not return a list. */
    static @Nullable ListMapping of(CommandRoute route, FieldSchema query, FieldSchema response) {
        // A route declares a list field only if its handler has no cursors.
        boolean addsPagination = !route.listField().isEmpty();
        if (!addsPagination && !query.names().contains(CommonCommandFields.CURSOR.name())) {
            return null;
        }
        return response.fields().stream()
                .filter(field -> field.name().equals(addsPagination ? route.listField() : DATA))
                .filter(field -> field.type() instanceof JsonType.ArrayOf)
                .map(itemsField -> new ListMapping(itemsField, addsPagination, route.listOrder(), query, response))
                .findFirst()
                .orElse(null);
    }

    /** Records a timestamp field. If the handler cannot filter by it, this class does. */
    private void registerIfTimestamp(Field declared, FieldSchema query) {
        Field canonical = declared.toCanonicalField();
        if (canonical == null || !canonical.name().endsWith(TimeFilter.MILLIS_SUFFIX)) {
            return;
        }
        String canonicalName = canonical.name();
        timestampFields.add(canonicalName);
        if (!query.acceptsFilters() || !query.names().contains(declared.name())) {
            timestampFieldByFilterName.put(canonicalName, canonicalName);
            timestampFieldByFilterName.put(TimeFilter.synonymOf(canonicalName), canonicalName);
            // The declared name is accepted too if its value has the same unit as the canonical field.
            if (declared.spelling() instanceof Spelling.Translated translated
                    && translated.declared() == Spelling.Format.SAME) {
                timestampFieldByFilterName.put(declared.name(), canonicalName);
            }
        }
    }

    Field itemsField() {
        return itemsField;
    }

    boolean addsPagination() {
        return addsPagination;
    }

    /** Returns the canonical names of the items' timestamp fields. */
    List<String> timestampFields() {
        return timestampFields;
    }

    /** Returns whether the response to this raw query must be rewritten by {@link #rewriteResponse}. */
    boolean needsResponseRewrite(@Nullable String query) {
        return addsPagination
                || (query != null
                        && !timestampFieldByFilterName.isEmpty()
                        && !parseTimeFilters(QueryString.parse(query)).isEmpty());
    }

    /** Validates the parameters that this class handles, and returns the query without them. */
    QueryString validateAndTranslateQuery(QueryString clientQuery) {
        Map<String, String> values = new LinkedHashMap<>();
        clientQuery.forEach((name, value) -> {
            if (TimeFilter.parse(name, value, timestampFieldByFilterName) == null) {
                values.put(name, value);
            }
        });
        // Remove the paging parameters. If the client sent any, validate them, and translate them for a handler that
        // takes an offset.
        if (addsPagination && values.keySet().removeAll(CommonCommandFields.PAGING.names())) {
            String limit = Integer.toString(parseLimit(clientQuery));
            String start = Long.toString(parseCursor(clientQuery).position());
            if (handlerTakesOffset && (values.put("offset", start) != null || values.put("count", limit) != null)) {
                throw JsonObjectReader.invalid("'limit' or 'cursor' excludes 'offset' and 'count'");
            }
        }
        return clientQuery.withAll(values);
    }

    private List<TimeFilter> parseTimeFilters(QueryString clientQuery) {
        List<TimeFilter> filters = new ArrayList<>();
        clientQuery.forEach((name, value) -> {
            TimeFilter filter = TimeFilter.parse(name, value, timestampFieldByFilterName);
            if (filter != null) {
                filters.add(filter);
            }
        });
        return filters;
    }

    private static int parseLimit(QueryString clientQuery) {
        return ListPagination.limit(clientQuery, LIMIT_DEFAULT, LIMIT_MAX);
    }

    /** @param position an index, or the id of the last item of the previous page */
    private record Cursor(boolean isId, long position) {}

    private Cursor parseCursor(QueryString clientQuery) {
        String text = clientQuery.textOrNull(CommonCommandFields.CURSOR);
        return order != ListOrder.INDEX && text != null && text.startsWith(ID_CURSOR_PREFIX)
                ? new Cursor(/* isId= */ true, ListPagination.position(text.substring(ID_CURSOR_PREFIX.length())))
                : new Cursor(/* isId= */ false, ListPagination.position(text));
    }

    /**
     * Rewrites the handler's response: copies the other fields, filters and paginates the items, and appends the page
     * metadata.
     */
    Buffer rewriteResponse(JsonScanner json, QueryString clientQuery) {
        List<TimeFilter> filters = parseTimeFilters(clientQuery);
        // Index the root object. A span is the byte range of a value in the JSON text.
        Map<String, Span> members = json.members(0);
        Span array = members.remove(itemsField.name());
        List<Span> allItems = array == null ? List.of() : json.elements(array.start());
        List<Integer> matchingIndexes = IntStream.range(0, allItems.size())
                .filter(index -> filters.stream().allMatch(filter -> filter.matches(json, allItems.get(index))))
                .boxed()
                .toList();
        List<Span> matching = matchingIndexes.stream().map(allItems::get).toList();

        Buffer out = Buffer.buffer(json.length()).appendString("{");
        Span handlerMetadata = members.remove(METADATA);
        members.forEach((name, value) -> {
            out.appendString("\"" + name + "\":");
            if (addsPagination && name.equals(CommonCommandFields.COUNT.name())) {
                out.appendString(Integer.toString(matching.size()));
            } else {
                json.appendTo(out, value.start(), value.end());
            }
            out.appendString(",");
        });
        // Writes all matching items under the handler's field name, unless appendPage writes that same field below.
        if (!addsPagination || !itemsField.name().equals(DATA)) {
            appendArrayMember(out, itemsField.name(), json, matching);
        }
        // A response has metadata only if the handler has paginated it.
        JsonNode pageMetadata = handlerMetadata == null
                ? appendPage(out, json, matching, clientQuery)
                : adjustMetadata(
                        BoundedJsonParser.read(json.copy(handlerMetadata.start(), handlerMetadata.end())),
                        matchingIndexes);
        return out.appendString("\"" + METADATA + "\":" + pageMetadata + "}");
    }

    /** Appends the {@code data} array, and returns the page's metadata. */
    private JsonNode appendPage(Buffer out, JsonScanner json, List<Span> matching, QueryString clientQuery) {
        if (order != ListOrder.INDEX) {
            return appendKeysetPage(out, json, matching, clientQuery);
        }
        int limit = parseLimit(clientQuery);
        long start = parseCursor(clientQuery).position();
        List<Span> page = matching.stream()
                .skip(handlerTakesOffset ? 0 : start)
                .limit(limit)
                .toList();
        appendArrayMember(out, DATA, json, page);
        // If the handler has applied the offset, the total is unknown, so a full page is assumed to have a successor.
        boolean hasMore = handlerTakesOffset ? page.size() == limit : start < matching.size() - limit;
        long next = (handlerTakesOffset ? clientQuery.integer("offset", start) : start) + page.size();
        ObjectNode metadata = JsonNodeFactory.instance.objectNode().put("limit", limit);
        metadata.put("cursor", hasMore ? Long.toString(next) : null);
        return handlerTakesOffset ? metadata : metadata.put("total", matching.size());
    }

    private JsonNode appendKeysetPage(Buffer out, JsonScanner json, List<Span> matching, QueryString clientQuery) {
        record Row(long id, Span item) {}
        int limit = parseLimit(clientQuery);
        Cursor cursor = parseCursor(clientQuery);
        Comparator<Long> byId = order == ListOrder.ID_ASCENDING ? Comparator.naturalOrder() : Comparator.reverseOrder();
        List<Row> rowsAfterCursor = matching.stream()
                .map(item -> new Row(idOf(json, item), item))
                .filter(row -> !cursor.isId() || byId.compare(row.id(), cursor.position()) > 0)
                .sorted(Comparator.comparing(Row::id, byId))
                .skip(cursor.isId() ? 0 : cursor.position())
                .toList();
        appendArrayMember(
                out,
                DATA,
                json,
                rowsAfterCursor.stream().limit(limit).map(Row::item).toList());
        return JsonNodeFactory.instance
                .objectNode()
                .put("limit", limit)
                .put(
                        "cursor",
                        rowsAfterCursor.size() > limit
                                ? ID_CURSOR_PREFIX
                                        + rowsAfterCursor.get(limit - 1).id()
                                : null)
                .put("total", matching.size());
    }

    private static long idOf(JsonScanner json, Span item) {
        Span id = Objects.requireNonNull(json.members(item.start()).get("id"));
        return Long.parseLong(json.text(id.start(), id.end()));
    }

    /**
     * Corrects the handler's page metadata, whose total and row cursors include the items that the filters have
     * removed.
     */
    private JsonNode adjustMetadata(JsonNode metadata, List<Integer> matchingIndexes) {
        if (metadata instanceof ObjectNode object) {
            if (requiresTotal) {
                object.putNull("total");
            } else {
                object.remove("total");
            }
            if (object.get("row_cursors") instanceof ArrayNode cursors) {
                ArrayNode matchingCursors = object.putArray("row_cursors");
                matchingIndexes.forEach(index -> matchingCursors.add(cursors.get(index)));
            }
        }
        return metadata;
    }

    /** Appends {@code "name":[elements]} and a trailing comma. */
    private static void appendArrayMember(Buffer out, String name, JsonScanner json, List<Span> elements) {
        out.appendString("\"" + name + "\":[");
        for (int i = 0; i < elements.size(); i++) {
            out.appendString(i == 0 ? "" : ",");
            json.appendTo(out, elements.get(i).start(), elements.get(i).end());
        }
        out.appendString("],");
    }
}
