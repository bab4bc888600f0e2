package io.synap.logs.query.search;

import static io.synap.extension.command.ExtensionCommandFields.ORDER_BY;
import static io.synap.extension.command.ExtensionCommandFields.ROW_CURSORS;
import static io.synap.logs.descriptor.LogCommandFields.COUNT;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.logs.query.index.LogIndexSearch;
import io.synap.logs.query.index.SearchHit;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One page of search results, in time order. Confined to one thread. */
final class SearchResultPage {
    /** The page size limit in characters, which ends a page of long records early. */
    private static final long CHARS_MAX = 2 << 20;

    private static final Pattern CURSOR = Pattern.compile("(asc|desc)_(-?\\d{1,19})_(\\d{1,19})");

    private final ExtensionRequest request;
    private final boolean newestFirst;
    private final boolean countsTotal;
    private final int limit;
    private final int offset;
    private final @Nullable SearchHit after;

    private final List<ObjectNode> records = new ArrayList<>();
    private final List<SearchHit> hits = new ArrayList<>();
    private long matchCount;
    private long chars;
    private boolean hasMore;

    /** Checks the arguments. */
    SearchResultPage(ExtensionRequest request) {
        if (!request.text(ORDER_BY, "time_ms").equals("time_ms")) {
            throw ExtensionRequest.invalid("a search can only be ordered by time_ms");
        }
        this.request = request;
        newestFirst = ListQuerySchema.isDescending(request, /* defaultValue= */ true);
        countsTotal = request.flag(COUNT);
        limit = ListQuerySchema.limit(request);
        offset = ListQuerySchema.offset(request);
        after = request.has(ExtensionCommandFields.CURSOR)
                ? parseCursor(request.text(ExtensionCommandFields.CURSOR), newestFirst)
                : null;
    }

    private static SearchHit parseCursor(String cursor, boolean newestFirst) {
        Matcher parts = CURSOR.matcher(cursor);
        if (!parts.matches() || parts.group(1).equals("desc") != newestFirst) {
            throw ListQuerySchema.invalidCursor();
        }
        try {
            return new SearchHit(Long.parseLong(parts.group(2)), Long.parseLong(parts.group(3)));
        } catch (NumberFormatException e) {
            throw ListQuerySchema.invalidCursor();
        }
    }

    ExtensionReply execute(LogSearchQuery query, LogIndexSearch search) {
        search.read(newestFirst, after, this::add);
        if (search.isTimedOut() && matchCount < offset) {
            throw ExtensionRequest.invalid("the search did not reach the offset in time; page with the cursor");
        }
        SearchHit next = hasMore ? hits.getLast() : search.isTimedOut() ? search.lastExaminedHit() : null;
        Long total = hasMore || after != null ? null : Long.valueOf(matchCount);
        if (total == null && countsTotal) {
            total = search.count();
        }
        ExtensionReply.Value reply = ListQuerySchema.pageReply(
                request, records, search.isTimedOut() ? null : total, next == null ? null : cursor(next));
        if (request.flag(ROW_CURSORS)) {
            ArrayNode cursors = reply.json().withArray("/metadata/" + ExtensionCommandFields.ROW_CURSORS.name());
            hits.forEach(hit -> cursors.add(cursor(hit)));
        }
        var _ = query.addMetadata(search, reply.metadata());
        return reply;
    }

    private String cursor(SearchHit after) {
        return (newestFirst ? "desc_" : "asc_") + after.timeNanos() + "_" + after.position();
    }

    private boolean add(Found record, SearchHit hit) {
        hasMore = records.size() == limit || chars > CHARS_MAX;
        if (!hasMore && ++matchCount > offset) {
            records.add(LogRecordQuery.toJson(record));
            chars += LogRecordQuery.estimateJsonChars(record.entry());
            hits.add(hit);
        }
        return !hasMore;
    }
}
