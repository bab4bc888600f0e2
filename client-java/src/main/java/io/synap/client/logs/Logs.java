package io.synap.client.logs;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.live.Listening;
import io.synap.client.live.Live;
import io.synap.client.live.LivePublisher;
import io.synap.client.live.PagePublisher;
import io.synap.client.live.PageReader;
import io.synap.client.live.PlainEvents;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Utf8Text;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Log analysis. Immutable and thread-safe. {@link io.synap.client.SynapClient#command} executes the commands that have no method here.
 *
 * {@snippet :
 * BlockingLogs logs = client.logs().blocking();
 * logs.send("shop", "till", List.of("ERROR payment 17 failed"));
 * String id = logs.startAnalysis("shop", "today", LogFilter.all()).id();
 * System.out.println(logs.awaitAnalysis("shop", id, Duration.ofMinutes(1)).errors());
 * }
 */
public final class Logs {
    /** The number of progress events buffered while waiting for an analysis. */
    private static final int ANALYSIS_EVENTS_BUFFER = 16;

    /** After a lost connection, "repeatable" commands are resent, and "once" commands are not. */
    private static final Command CREATE_PROJECT = Command.once("logs.create_project");

    private static final Command GET_PROJECT = Command.repeatable("logs.get_project");
    private static final Command LIST_PROJECTS = Command.repeatable("logs.list_projects");
    private static final Command DELETE_PROJECT = Command.once("logs.delete_project");
    private static final Command INGEST = Command.once("logs.ingest");
    private static final Command LIST_RECORDS = Command.repeatable("logs.list_records");
    private static final Command SEARCH = Command.repeatable("logs.search");
    private static final Command LIST_PATTERNS = Command.repeatable("logs.list_patterns");
    private static final Command SUBSCRIBE = Command.repeatable("logs.subscribe");
    private static final Command START_ANALYSIS = Command.once("logs.start_analysis");
    private static final Command GET_ANALYSIS = Command.repeatable("logs.get_analysis");
    private static final Command SUBSCRIBE_ANALYSES = Command.repeatable("logs.subscribe_analyses");
    private static final Command LIST_ANALYSES = Command.repeatable("logs.list_analyses");
    private static final Command KNOWLEDGE_CREATE = Command.once("logs.knowledge.create");
    private static final Command KNOWLEDGE_LIST = Command.repeatable("logs.knowledge.list");
    private static final Command KNOWLEDGE_SUGGEST = Command.repeatable("logs.knowledge.suggest");
    private static final Command KNOWLEDGE_VOTE = Command.once("logs.knowledge.vote");
    private static final Command EXPLAIN = Command.repeatable("logs.explain");
    private static final Command CHAT = Command.repeatable("logs.chat");
    private static final Command CONTEXT = Command.repeatable("logs.context");
    private static final Command CREATE_TICKET = Command.once("logs.create_ticket");
    private static final Command LIST_TICKETS = Command.repeatable("logs.list_tickets");
    private static final Command UPDATE_TICKET = Command.once("logs.update_ticket");
    private static final Command CREATE_SHARE = Command.once("logs.create_share");
    private static final Command LIST_SHARES = Command.repeatable("logs.list_shares");
    private static final Command REVOKE_SHARE = Command.once("logs.revoke_share");

    private static final int PAGE_ROWS = 200;

    /** The additional wait for AI responses. The server can try several providers, each with retries. */
    private static final Duration MODEL_WAIT = Duration.ofMinutes(5);

    private final Caller caller;
    private final Executor executor;

    /** @param executor runs subscribers */
    public Logs(Caller caller, Executor executor) {
        this.caller = caller;
        this.executor = executor;
    }

    /** The blocking version. */
    public BlockingLogs blocking() {
        return new BlockingLogs(this);
    }

    /** Creates a project with the default settings. Fails with PROJECT_EXISTS if it exists. */
    public CompletionStage<LogProject> createProject(String id) {
        return call(CREATE_PROJECT, Arguments.none().text("id", id), LogProject::read);
    }

    /**
     * Creates a project if it does not exist; returns whether it was created. An existing project stays as it is, and so
     * does a deleted one that can be restored.
     */
    public CompletionStage<Boolean> getOrCreateProject(String id) {
        return Caller.created(ErrorCode.PROJECT_EXISTS, createProject(id));
    }

    public CompletionStage<LogProject> project(String id) {
        return call(GET_PROJECT, projectArguments(id), LogProject::read);
    }

    /** The projects that the client may read. */
    public PagePublisher<LogProject> projects(LogFilter filter) {
        return list(LIST_PROJECTS, Arguments.none(), filter, LogProject::read);
    }

    /**
     * Deletes a project.
     *
     * @param hard whether its data is removed at once; otherwise it can be restored
     */
    public CompletionStage<Void> deleteProject(String id, boolean hard) {
        return callIgnoringResult(DELETE_PROJECT, projectArguments(id).flag("hard", hard));
    }

    /** Adds lines in any format. It completes when they are on disk; their records follow a moment later. */
    public CompletionStage<LogReceipt> send(String project, String source, Collection<String> lines) {
        List<String> wellFormed = lines.stream().map(Utf8Text::wellFormed).toList();
        return call(
                INGEST, projectArguments(project).text("source", source).texts("lines", wellFormed), LogReceipt::read);
    }

    /** The records of a project, the newest first. */
    public PagePublisher<LogRecord> records(String project, LogFilter filter) {
        return list(LIST_RECORDS, projectArguments(project), filter, LogRecord::read);
    }

    /**
     * Finds records with the index, the newest first.
     *
     * @param query such as {@code "connection refused" NOT level:debug}
     * @param limit up to 1,000
     */
    public CompletionStage<SearchPage> search(String project, String query, LogFilter filter, int limit) {
        Arguments arguments =
                filter.addTo(projectArguments(project)).text("q", query).integer("limit", limit);
        return call(SEARCH, withCursor(filter.cursor(), arguments), SearchPage::read);
    }

    /** Lists the message patterns (templates) that were mined from a project's logs. */
    public PagePublisher<LogPattern> patterns(String project, LogFilter filter) {
        return list(LIST_PATTERNS, projectArguments(project), filter, LogPattern::read);
    }

    /** The records of a project as they arrive. After a lost connection it continues where it stopped. */
    public Flow.Publisher<TailItem> tail(String project, LogFilter filter) {
        return new LivePublisher<>(
                caller.transport(),
                executor,
                SUBSCRIBE,
                filter.addTo(projectArguments(project)),
                LivePublisher.BUFFER_EVENTS,
                filter.cursor(),
                new LogTailDecoder());
    }

    /**
     * Starts an analysis, which includes all previously accepted lines. If the same records were already analysed,
     * returns the existing analysis.
     */
    public CompletionStage<Analysis> startAnalysis(String project, String name, LogFilter filter) {
        return call(START_ANALYSIS, filter.addTo(projectArguments(project)).text("name", name), Analysis::read);
    }

    public CompletionStage<Analysis> analysis(String project, String id) {
        return call(GET_ANALYSIS, projectArguments(project).text("id", id), Analysis::read);
    }

    /** Waits until an analysis is completed, has failed or was cancelled. After this time it fails with DEADLINE_PASSED, and the analysis goes on. */
    public CompletionStage<Analysis> awaitAnalysis(String project, String id, Duration wait) {
        CompletableFuture<Void> analysisEnded = new CompletableFuture<>();
        Arguments selector = projectArguments(project).text("analysis_id", id);
        Listening listening = Live.forEachInBackground(
                new LivePublisher<>(
                        caller.transport(),
                        executor,
                        SUBSCRIBE_ANALYSES,
                        selector,
                        ANALYSIS_EVENTS_BUFFER,
                        PlainEvents.INSTANCE),
                event -> {
                    if (event.type().equals("completed") || event.type().equals("error")) {
                        analysisEnded.complete(null);
                    }
                });
        var unused = listening.ended().exceptionally(failure -> {
            analysisEnded.completeExceptionally(Caller.cause(failure));
            return null;
        });
        return analysisEnded
                .orTimeout(wait.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((done, failure) -> listening.close())
                .exceptionallyCompose(failure -> CompletableFuture.failedStage(
                        Caller.cause(failure) instanceof TimeoutException
                                ? SynapClientException.of(ClientFault.DEADLINE_PASSED)
                                : failure))
                .thenCompose(ignored -> analysis(project, id));
    }

    /** Lists analyses, newest first, without their results. */
    public PagePublisher<Analysis> analyses(String project, LogFilter filter) {
        return list(LIST_ANALYSES, projectArguments(project), filter, Analysis::read);
    }

    /**
     * Adds an entry to the knowledge base.
     *
     * @param example a message to which it applies
     */
    public CompletionStage<Solution> addSolution(
            String project, String title, String example, String cause, String solution) {
        Arguments entry = projectArguments(project).text("title", title).text("example", example);
        return call(KNOWLEDGE_CREATE, entry.text("cause", cause).text("solution", solution), Solution::read);
    }

    /** Lists the knowledge base entries of a project. */
    public PagePublisher<Solution> solutions(String project, LogFilter filter) {
        return list(KNOWLEDGE_LIST, projectArguments(project), filter, Solution::read);
    }

    /**
     * Finds the knowledge base entries that match a message or question, best match first. Includes public entries of
     * other projects.
     */
    public CompletionStage<List<Solution>> suggest(String project, String text, int limit) {
        return call(
                KNOWLEDGE_SUGGEST,
                projectArguments(project).text("text", text).integer("limit", limit),
                response -> LogResponseDecoder.list(response.get("suggestions"), Solution::read));
    }

    /** Rates an entry as helpful or not, which adjusts its score. */
    public CompletionStage<Void> vote(String project, String solutionId, boolean helpful) {
        return callIgnoringResult(
                KNOWLEDGE_VOTE, projectArguments(project).text("id", solutionId).flag("helpful", helpful));
    }

    /** Explains a message or a stack trace. */
    public CompletionStage<Explanation> explain(String project, String text) {
        return callModel(EXPLAIN, projectArguments(project).text("text", text));
    }

    public CompletionStage<Explanation> explainPattern(String project, String patternId) {
        return callModel(EXPLAIN, projectArguments(project).text("pattern_id", patternId));
    }

    /**
     * Answers a question about an analysis.
     *
     * @param conversation questions and their answers in turn, with the question to answer at the end
     */
    public CompletionStage<Explanation> chat(String project, String analysisId, List<String> conversation) {
        if (conversation.size() % 2 == 0) {
            throw new IllegalArgumentException("a conversation must start and end with a question");
        }
        List<Arguments> messages = new ArrayList<>();
        for (String text : conversation) {
            messages.add(Arguments.none()
                    .text("role", messages.size() % 2 == 0 ? "user" : "assistant")
                    .text("content", text));
        }
        return callModel(
                CHAT, projectArguments(project).text("analysis", analysisId).objects("messages", messages));
    }

    /**
     * Summarizes an analysis for an AI model within a token budget.
     *
     * @param cursor the cursor of the previous page; empty for the first page
     */
    public CompletionStage<Evidence> context(
            String project, String analysisId, Evidence.Tier tier, Optional<String> cursor) {
        Arguments selector = projectArguments(project)
                .text("analysis", analysisId)
                .text("tier", tier.name().toLowerCase(Locale.ROOT));
        return call(CONTEXT, withCursor(cursor, selector), Evidence::read);
    }

    /** Creates a ticket, which keeps these patterns as its evidence. */
    public CompletionStage<Ticket> createTicket(
            String project, String title, String description, Collection<String> patternIds) {
        Arguments ticket = projectArguments(project).text("title", title).text("description", description);
        return call(CREATE_TICKET, ticket.texts("patterns", patternIds), Ticket::read);
    }

    public PagePublisher<Ticket> tickets(String project, LogFilter filter) {
        return list(LIST_TICKETS, projectArguments(project), filter, Ticket::read);
    }

    /** Changes the status of a ticket, for example to {@code resolved}. */
    public CompletionStage<Ticket> updateTicket(String project, String id, String status) {
        return call(UPDATE_TICKET, projectArguments(project).text("id", id).text("status", status), Ticket::read);
    }

    /** Creates a link that shows a completed analysis without a login until its TTL expires. */
    public CompletionStage<Share> share(String project, String analysisId, Duration ttl, Optional<String> password) {
        Arguments link =
                projectArguments(project).text("analysis_id", analysisId).integer("expires_in_ms", ttl.toMillis());
        password.ifPresent(text -> link.text("password", text));
        return call(CREATE_SHARE, link, Share::read);
    }

    public PagePublisher<Share> shares(String project, LogFilter filter) {
        return list(LIST_SHARES, projectArguments(project), filter, Share::read);
    }

    public CompletionStage<Share> revokeShare(String project, String id) {
        return call(REVOKE_SHARE, projectArguments(project).text("id", id), Share::read);
    }

    private static Arguments projectArguments(String project) {
        return Arguments.none().text("project", project);
    }

    private static Arguments withCursor(Optional<String> cursor, Arguments arguments) {
        return cursor.map(text -> arguments.text("cursor", text)).orElse(arguments);
    }

    private <T> CompletionStage<T> call(Command command, Arguments arguments, Function<Value, T> reader) {
        return caller.call(command, arguments, payload -> reader.apply(payload.tree()));
    }

    private CompletionStage<Void> callIgnoringResult(Command command, Arguments arguments) {
        return caller.call(command, arguments).thenAccept(ignored -> {});
    }

    private CompletionStage<Explanation> callModel(Command command, Arguments arguments) {
        return caller.call(command, arguments, MODEL_WAIT, payload -> Explanation.read(payload.tree()));
    }

    private <T> PagePublisher<T> list(
            Command command, Arguments selector, LogFilter filter, Function<Value, T> reader) {
        Arguments all = filter.addTo(selector).integer("limit", PAGE_ROWS);
        return new PagePublisher<>(
                executor,
                from -> call(
                        command,
                        withCursor(from.or(filter::cursor), all.copy()),
                        page -> new PageReader.Page<>(
                                LogResponseDecoder.list(page.get("data"), reader),
                                page.get("metadata").get("cursor").textIfAny())));
    }
}
