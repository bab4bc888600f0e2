package io.synap.cli.command;

import io.synap.cli.output.CliOutput;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Reads lists that the server returns in pages. Stateless. */
public final class CliPageFetcher {
    public static final CliParameter<Long> LIMIT = CliParameter.number(
                    "-n, --limit N", "", "Maximum number to list; default: 100; 0 for all.")
            .withDefault(100L);

    private static final long PAGE_MAX = 500;

    private CliPageFetcher() {}

    /** Where a page has its objects, and the cursor of the next page. */
    private record PageFormat(String rowsField, UnaryOperator<Value> nextCursor) {
        static final PageFormat LIST =
                new PageFormat("data", page -> page.get("metadata").get("cursor"));
        static final PageFormat SCAN = new PageFormat("items", page -> page.get("next_cursor"));
    }

    /** Prints up to {@code --limit} objects, and a note if there may be more. */
    public static int print(CliInvocation run, String command, TableColumns columns) {
        return print(run, command, PageFormat.LIST, columns);
    }

    /** Like {@link #print}, for a command whose pages are {@code {items, next_cursor}}. */
    public static int printScan(CliInvocation run, String command, TableColumns columns) {
        return print(run, command, PageFormat.SCAN, columns);
    }

    private static int print(CliInvocation run, String command, PageFormat format, TableColumns columns) {
        CliOutput output = run.output();
        List<Value> rows = new ArrayList<>();
        boolean hasMore = forEach(run, command, format, run::request, rows::add);
        columns.print(output, rows);
        noteIfTruncated(hasMore, output);
        return ExitCodes.OK;
    }

    /** Emits up to {@code --limit} objects, and returns whether there may be more. */
    public static boolean forEach(
            CliInvocation run, String command, Supplier<CliRequestBuilder> request, Consumer<Value> consumer) {
        return forEach(run, command, PageFormat.LIST, request, consumer);
    }

    private static boolean forEach(
            CliInvocation run,
            String command,
            PageFormat format,
            Supplier<CliRequestBuilder> request,
            Consumer<Value> consumer) {
        long limit = run.get(LIMIT);
        long fetched = 0;
        Optional<String> cursor = Optional.empty();
        do {
            long pageSize = limit == 0 ? PAGE_MAX : Math.min(PAGE_MAX, limit - fetched);
            Value page = page(run, command, request.get().number("limit", pageSize), cursor);
            List<Value> rows = page.get(format.rowsField()).elements();
            rows.forEach(consumer);
            fetched += rows.size();
            if (cursor.isEmpty() && page.get("truncated").isTrue()) {
                run.output().note("the server has searched only the newest entries");
            }
            cursor = format.nextCursor().apply(page).textIfAny();
        } while (cursor.isPresent() && (limit == 0 || fetched < limit));
        return cursor.isPresent();
    }

    public static void noteIfTruncated(boolean hasMore, CliOutput output) {
        if (hasMore) {
            output.note("there may be more; --limit 0 lists all");
        }
    }

    /** Returns all names of a list whose pages are {@code {field: [names], cursor}}. */
    public static List<Value> names(CliInvocation run, String command, String field) {
        List<Value> names = new ArrayList<>();
        Optional<String> cursor = Optional.empty();
        do {
            Value page = page(run, command, new CliRequestBuilder(), cursor);
            names.addAll(page.get(field).elements());
            cursor = page.get("cursor").textIfAny();
        } while (cursor.isPresent());
        return names;
    }

    private static Value page(CliInvocation run, String command, CliRequestBuilder request, Optional<String> cursor) {
        cursor.ifPresent(at -> request.text("cursor", at));
        return run.call(command, request);
    }
}
