package io.synap.cli.logs;

import static io.synap.cli.logs.LogProjectCliCommands.PROJECT;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ConfirmationPrompt;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import io.synap.protocol.text.Plural;
import io.synap.protocol.text.UnknownNameMessages;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The CLI commands for the knowledge base. Stateless. */
final class KnowledgeBaseCliCommands {
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");
    private static final CliParameter<String> TAG = CliParameter.text("--tag TAG", "tag", "Filter by tag.");
    private static final CliParameter<Long> VERSION =
            CliParameter.number("--at-version N", "version", "Use this earlier version of the entry.");
    private static final CliParameter<Long> EXPECTED_VERSION =
            CliParameter.number("--if-version N", "expected_version", "Fail unless the entry has this version.");
    private static final CliParameter<String> ENTRIES =
            CliParameter.content("ENTRIES", "", "Output of the export command; @FILE, or - for standard input.");
    /** The fields of an exported file. Only a page from the HTTP route has {@code next}. */
    private static final List<String> EXPORT_FIELDS = List.of("entries", "next");

    private static final List<CliParameter<?>> CONTENT_OPTIONS = List.of(
            CliParameter.texts("--pattern ID", "pattern_ids", "ID of a related log pattern; can be repeated."),
            CliParameter.text("--template TEXT", "template", "The message, with <*> for its variables."),
            CliParameter.content("--example TEXT", "example", "Example log message."),
            CliParameter.content("--cause TEXT", "cause", "Root cause, as text or @FILE."),
            CliParameter.content("--solution TEXT", "solution", "Solution, as text or @FILE."),
            CliParameter.texts("--tag TAG", "tags", "A tag; can be repeated."),
            CliParameter.texts("--link URL", "links", "An http or https address; can be repeated."),
            CliParameter.choice(
                    "--visibility WHO", "visibility", "private, or public for all projects.", "private", "public"));

    /** The maximum number of entries per import request. */
    private static final int BATCH_ENTRIES = 1000;

    private static final int BATCH_CHARS = 1 << 20;

    private KnowledgeBaseCliCommands() {}

    static CliCommandGroup group() {
        CliCommandGroup knowledge =
                new CliCommandGroup("knowledge", "Manage the knowledge base of error causes and solutions.");
        knowledge
                .command("suggest", "Find the entries that match a pattern or a message.", PROJECT)
                .with(
                        CliParameter.text("--pattern ID", "pattern_id", "The id of a pattern."),
                        CliParameter.content("--text TEXT", "text", "A message or a question; also @FILE, or -."),
                        CliParameter.number("-n, --limit N", "limit", "Maximum number of entries; default: 5."))
                .calls("logs.knowledge.suggest", KnowledgeBaseCliCommands::printSuggestions);
        knowledge
                .command(
                        "list",
                        "List the entries of a project.",
                        PROJECT,
                        LogProjectCliCommands.SEARCH,
                        TAG,
                        LogProjectCliCommands.DELETED)
                .lists("logs.knowledge.list", new TableColumns("id", "version", "visibility", "tags", "title"));
        knowledge
                .command("public", "List the public entries of all projects.", LogProjectCliCommands.SEARCH, TAG)
                .lists("logs.knowledge.list_public", new TableColumns("id", "tags", "title"));
        knowledge
                .command("show", "Show an entry.", PROJECT, ID, VERSION)
                .calls("logs.knowledge.get", CliResultPrinter.result());
        knowledge
                .command("versions", "List the versions of an entry.", PROJECT, ID)
                .lists(
                        "logs.knowledge.versions",
                        new TableColumns("version")
                                .instant("updated", "updated_ms")
                                .column("by", "updated_by")
                                .column("title"));
        knowledge.command("export", "Print the entries as JSON.", PROJECT).runs(KnowledgeBaseCliCommands::export);
        addChanges(knowledge);
        return knowledge;
    }

    private static void addChanges(CliCommandGroup knowledge) {
        CliResultPrinter versionPrinter = CliResultPrinter.done(entry ->
                entry.get("id").text() + ", version " + entry.get("version").integer());
        knowledge
                .command("add", "Add an entry.", PROJECT, CliParameter.text("TITLE", "title", ""))
                .with(CliParameter.text("--id ID", "id", "Entry ID; default: random."))
                .with(CONTENT_OPTIONS)
                .calls("logs.knowledge.create", versionPrinter);
        knowledge
                .command(
                        "change",
                        "Change an entry.",
                        PROJECT,
                        ID,
                        CliParameter.text("--title TEXT", "title", "Single-line title."))
                .with(CONTENT_OPTIONS)
                .with(EXPECTED_VERSION)
                .calls("logs.knowledge.update", versionPrinter);
        knowledge
                .command(
                        "delete",
                        "Soft-delete an entry, or delete it permanently with --hard.",
                        PROJECT,
                        ID,
                        LogProjectCliCommands.HARD,
                        EXPECTED_VERSION,
                        ConfirmationPrompt.YES)
                .runs(invocation -> LogProjectCliCommands.delete(
                        invocation, "logs.knowledge.delete", "the entry with all its versions"));
        knowledge
                .command(
                        "restore",
                        "Restore a deleted entry, or a former version.",
                        PROJECT,
                        ID,
                        VERSION,
                        EXPECTED_VERSION)
                .calls("logs.knowledge.restore", versionPrinter);
        knowledge
                .command("vote", "Rate an entry as helpful or not helpful.", PROJECT, ID)
                .with(CliParameter.bool("HELPFUL", "helpful", "true or false."))
                .calls("logs.knowledge.vote", CliResultPrinter.done("OK"));
        knowledge
                .command("undo-vote", "Remove your vote.", PROJECT, ID)
                .calls("logs.knowledge.undo_vote", CliResultPrinter.done("OK"));
        knowledge
                .command("import", "Add or replace entries by their ids.", PROJECT, ENTRIES)
                .runs(KnowledgeBaseCliCommands::importEntries);
    }

    private static int printSuggestions(CliInvocation invocation, Value result) {
        if (invocation.output().isJson()) {
            return CliResultPrinter.result().print(invocation, result);
        }
        List<Value> rows = new ArrayList<>();
        for (Value each : result.get("suggestions").elements()) {
            Map<String, Value> row = new LinkedHashMap<>(each.members());
            String kinds = each.get("reasons").elements().stream()
                    .map(reason -> reason.get("kind").text())
                    .collect(Collectors.joining(","));
            row.put("reasons", new Value.Text(kinds));
            rows.add(new Value.Structure(row));
        }
        new TableColumns("id", "score", "reasons", "title").print(invocation.output(), rows);
        return ExitCodes.OK;
    }

    /** Merges all pages into one document, pretty-printed so that Git diffs stay small. */
    private static int export(CliInvocation invocation) {
        ObjectNode file = new ObjectMapper().createObjectNode();
        ArrayNode entries = file.putArray("entries");
        for (Optional<String> cursor = Optional.of(""); cursor.isPresent(); ) {
            Value page = invocation.call(
                    "logs.knowledge.export", invocation.request().text("after", cursor.get()));
            for (Value entry : page.get("entries").elements()) {
                ObjectNode json = entries.addObject();
                entry.members().forEach((name, value) -> {
                    if (value instanceof Value.Sequence(List<Value> texts)) {
                        texts.stream().map(Value::text).forEach(json.putArray(name)::add);
                    } else {
                        json.put(name, value.text());
                    }
                });
            }
            cursor = page.get("next").textIfAny();
        }
        return CliResultPrinter.raw(invocation, (file.toPrettyString() + "\n").getBytes(StandardCharsets.UTF_8));
    }

    private static int importEntries(CliInvocation invocation) throws IOException {
        JsonNode file;
        try {
            // Parses strictly. Otherwise concatenated files, or keys duplicated by a merge, would silently lose
            // entries.
            file = new ObjectMapper()
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .enable(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY)
                    .readTree(invocation.content(invocation.get(ENTRIES)));
        } catch (JsonProcessingException e) {
            throw invocation.usageError("ENTRIES must be one JSON document in UTF-8, without duplicate keys"
                    + (e.getLocation() == null
                            ? ""
                            : "; see line " + e.getLocation().getLineNr()));
        }
        JsonNode entries = file.path("entries");
        if (!entries.isArray()) {
            throw invocation.usageError("ENTRIES must be an object with the array \"entries\"");
        }
        for (Map.Entry<String, JsonNode> member : file.properties()) {
            if (!EXPORT_FIELDS.contains(member.getKey())) {
                throw invocation.usageError("ENTRIES: " + UnknownNameMessages.ofField(member.getKey(), EXPORT_FIELDS));
            }
        }
        Map<String, Value> totals = new LinkedHashMap<>();
        int next = 0;
        do {
            if (next > 0) {
                invocation.output().note(Plural.of(next, "entry is", "entries are") + " imported");
            }
            List<String> batch = new ArrayList<>();
            for (int chars = 0; next < entries.size() && batch.size() < BATCH_ENTRIES && chars < BATCH_CHARS; next++) {
                batch.add(entries.get(next).toString());
                chars += batch.getLast().length();
            }
            CliRequestBuilder request = invocation.request().json("entries", "[" + String.join(",", batch) + "]");
            invocation
                    .call("logs.knowledge.import", request)
                    .members()
                    .forEach((name, count) ->
                            totals.merge(name, count, (a, b) -> new Value.Whole(a.integer() + b.integer())));
        } while (next < entries.size());
        return CliResultPrinter.result().print(invocation, new Value.Structure(totals));
    }
}
