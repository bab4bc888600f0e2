package io.synap.server.transport.http.canonical;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommonCommandFields;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.server.transport.http.header.QueryString;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Maps one route between the canonical API, which has uniform field names and units, and the fields that its handler
 * declares. It is derived from the route's descriptor. Immutable.
 *
 * <p>A request may use a field's canonical name instead of the declared name, and a response has both. A list can be
 * filtered by each of its timestamps, and is paginated. Most routes need none of this, and their requests and responses
 * pass unchanged.
 */
public final class CanonicalMapping {
    private static final CanonicalMapping NONE =
            new CanonicalMapping(FieldSchema.NONE, FieldSchema.NONE, FieldSchema.NONE, null);

    private final RequestTranslator requests;
    private final @Nullable ResponseShape shape;
    private final @Nullable ListMapping list;

    private CanonicalMapping(FieldSchema query, FieldSchema request, FieldSchema response, @Nullable ListMapping list) {
        this.requests = new RequestTranslator(query, request);
        this.shape = ResponseShape.of(response);
        this.list = list;
    }

    public static CanonicalMapping of(
            CommandRoute route, FieldSchema query, FieldSchema request, FieldSchema response) {
        return route.hasCanonicalFields()
                ? new CanonicalMapping(query, request, response, ListMapping.of(route, query, response))
                : NONE;
    }

    /**
     * Translates the client's query for the handler.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT or INVALID_CURSOR
     */
    public QueryString query(QueryString original) {
        return requests.query(list == null ? original : list.validateAndTranslateQuery(original));
    }

    /**
     * Translates the client's JSON body for the handler.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT
     */
    public JsonNode body(JsonNode original) {
        return requests.body(original);
    }

    /** Whether {@link #response} changes the response to a request with this query. */
    public boolean changesResponse(@Nullable String query) {
        return shape != null || (list != null && list.needsResponseRewrite(query));
    }

    /**
     * Returns the response with the canonical fields added.
     *
     * @param json a compact JSON object, from index 0 of the backing array to the limit
     * @param query the client's original query
     */
    @SuppressWarnings("ByteBufferBackingArray") // the buffer's content starts at index 0 of its backing array
    public Buffer response(ByteBuffer json, @Nullable String query) {
        JsonScanner source = new JsonScanner(json.array(), json.limit());
        Buffer translated = shape == null ? null : new ResponseTranslator(source).translate(shape);
        if (list == null || !list.needsResponseRewrite(query)) {
            return translated == null ? Buffer.buffer(source.copy(0, source.length())) : translated;
        }
        JsonScanner items = translated == null ? source : new JsonScanner(translated.getBytes(), translated.length());
        return list.rewriteResponse(items, QueryString.parse(query));
    }

    /** Returns the query schema, including the pagination parameters that this mapping adds. */
    public FieldSchema describeQuery(FieldSchema declared) {
        if (list == null || !list.addsPagination()) {
            return declared;
        }
        return declared.map(field -> ListMapping.OFFSET_PARAMETERS.contains(field.name()) ? field.superseded() : field)
                .and(CommonCommandFields.PAGING);
    }

    /** Returns the response schema, including the pagination fields that this mapping adds. */
    public FieldSchema describeResponse(FieldSchema declared, boolean areRequired) {
        if (list == null || !list.addsPagination()) {
            return declared;
        }
        Field items = list.itemsField();
        FieldSchema page = FieldSchema.of(items.named(ListMapping.DATA), CommonCommandFields.PAGE_METADATA);
        return declared.map(field ->
                        field.equals(items) && !field.name().equals(ListMapping.DATA) ? field.superseded() : field)
                .and(areRequired ? page : FieldSchema.optional(page));
    }

    /** Returns the range filter parameters for each timestamp of a list's items. */
    public FieldSchema timeFilters() {
        List<String> times = list == null ? List.of() : list.timestampFields();
        FieldSchema filters = FieldSchema.NONE;
        for (String time : times) {
            filters = filters.and(FieldSchema.optional(
                    Field.field(time + "__gte", JsonType.INTEGER, "Only items whose " + time + " is at least this."),
                    Field.field(time + "__lt", JsonType.INTEGER, "Only items whose " + time + " is less than this.")));
        }
        return filters;
    }
}
