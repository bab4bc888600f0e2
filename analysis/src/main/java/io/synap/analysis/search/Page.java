package io.synap.analysis.search;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.Listing;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.index.Hit;
import io.synap.analysis.index.Search;
import io.synap.analysis.records.RecordQuery;
import io.synap.analysis.records.RecordQuery.Found;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One page of search results, in time order. Confined to one thread. */
final class Page {
    /** A page of long records ends early. */
    private static final long CHARS_MAX = 2 << 20;

    private static final Pattern CURSOR = Pattern.compile("(asc|desc)_(-?\\d{1,19})_(\\d{1,18})");

    private final Request request;
    private final boolean newestFirst;
    private final boolean counts;
    private final int limit;
    private final int offset;
    private final @Nullable Hit after;

    private final List<ObjectNode> records = new ArrayList<>();
    private final List<Hit> hits = new ArrayList<>();
    private long found;
    private long chars;
    private boolean hasMore;

    /** Checks the arguments. */
    Page(Request request) {
        if (!request.text("order_by", "time_ms").equals("time_ms")) {
            throw Request.invalid("a search can only be ordered by time_ms");
        }
        this.request = request;
        newestFirst = Listing.isDescending(request, true);
        counts = request.flag("count");
        limit = Listing.limit(request);
        offset = Listing.offset(request);
        after = request.has("cursor") ? hit(request.text("cursor"), newestFirst) : null;
    }

    private static Hit hit(String cursor, boolean newestFirst) {
        Matcher parts = CURSOR.matcher(cursor);
        if (!parts.matches() || parts.group(1).equals("desc") != newestFirst) {
            throw Listing.invalidCursor();
        }
        try {
            return new Hit(Long.parseLong(parts.group(2)), Long.parseLong(parts.group(3)));
        } catch (NumberFormatException tooLarge) {
            throw Listing.invalidCursor();
        }
    }

    Reply answer(Question question, Search search) {
        search.read(newestFirst, after, this::add);
        if (search.isLate() && found < offset) {
            throw Request.invalid("the search did not reach the offset in time; page with the cursor");
        }
        Hit next = hasMore ? hits.getLast() : search.isLate() ? search.reached() : null;
        Long total = hasMore || after != null ? null : Long.valueOf(found);
        if (total == null && counts) {
            total = search.count();
        }
        Reply.Value reply =
                Listing.page(request, records, search.isLate() ? null : total, next == null ? null : cursor(next));
        if (request.flag(Listing.ROW_CURSORS)) {
            ArrayNode cursors = reply.json().withArray("/metadata/" + Listing.ROW_CURSORS);
            hits.forEach(hit -> cursors.add(cursor(hit)));
        }
        var _ = question.describe(search, reply.json().withObjectProperty("metadata"));
        return reply;
    }

    private String cursor(Hit after) {
        return (newestFirst ? "desc_" : "asc_") + after.timeNanos() + "_" + after.place();
    }

    private boolean add(Found record, Hit hit) {
        hasMore = records.size() == limit || chars > CHARS_MAX;
        if (!hasMore && ++found > offset) {
            records.add(RecordQuery.json(record));
            chars += RecordQuery.chars(record.entry());
            hits.add(hit);
        }
        return !hasMore;
    }
}
