package io.synap.client.logs;

import io.synap.client.transport.Caller;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The blocking version of {@link Logs}: each method waits for the result and returns it, and a stream waits for each page. Failures are thrown as
 * {@link io.synap.client.error.SynapClientException}. Immutable and thread-safe.
 */
public final class BlockingLogs {
    private final Logs logs;

    BlockingLogs(Logs logs) {
        this.logs = logs;
    }

    /** The asynchronous version. */
    public Logs async() {
        return logs;
    }

    /** Creates a project with the default settings. Fails with PROJECT_EXISTS if it exists. */
    public LogProject createProject(String id) {
        return Caller.await(logs.createProject(id));
    }

    /** See {@link Logs#getOrCreateProject}. */
    public boolean getOrCreateProject(String id) {
        return Caller.await(logs.getOrCreateProject(id));
    }

    /** Returns a project by its id. */
    public LogProject project(String id) {
        return Caller.await(logs.project(id));
    }

    /** Lists the projects that the client may read. */
    public Stream<LogProject> projects(LogFilter filter) {
        return logs.projects(filter).stream();
    }

    /** Deletes a project: permanently if {@code hard} is true, otherwise so that it can be restored. */
    public void deleteProject(String id, boolean hard) {
        Caller.await(logs.deleteProject(id, hard));
    }

    /** Ingests log lines in any format, and returns when they are on disk. Their records follow a moment later. */
    public LogReceipt send(String project, String source, Collection<String> lines) {
        return Caller.await(logs.send(project, source, lines));
    }

    /** Lists the log records of a project, newest first. */
    public Stream<LogRecord> records(String project, LogFilter filter) {
        return logs.records(project, filter).stream();
    }

    /** Returns up to {@code limit} matching records, newest first. {@link Logs#search} shows the query syntax. */
    public SearchPage search(String project, String query, LogFilter filter, int limit) {
        return Caller.await(logs.search(project, query, filter, limit));
    }

    /** Lists the message patterns (templates) that were mined from a project's logs. */
    public Stream<LogPattern> patterns(String project, LogFilter filter) {
        return logs.patterns(project, filter).stream();
    }

    /** Starts an analysis of the ingested lines, or returns an existing analysis of the same records. */
    public Analysis startAnalysis(String project, String name, LogFilter filter) {
        return Caller.await(logs.startAnalysis(project, name, filter));
    }

    /** Returns an analysis by its id. */
    public Analysis analysis(String project, String id) {
        return Caller.await(logs.analysis(project, id));
    }

    /** Waits until an analysis ends. After {@code wait}, fails with DEADLINE_PASSED while the analysis continues. */
    public Analysis awaitAnalysis(String project, String id, Duration wait) {
        return Caller.await(logs.awaitAnalysis(project, id, wait));
    }

    /** Lists analyses, newest first, without their results. */
    public Stream<Analysis> analyses(String project, LogFilter filter) {
        return logs.analyses(project, filter).stream();
    }

    /** Adds a knowledge base entry that applies to log messages like {@code example}. */
    public Solution addSolution(String project, String title, String example, String cause, String solution) {
        return Caller.await(logs.addSolution(project, title, example, cause, solution));
    }

    /** Lists the knowledge base entries of a project. */
    public Stream<Solution> solutions(String project, LogFilter filter) {
        return logs.solutions(project, filter).stream();
    }

    /** Finds the knowledge base entries that match a message or question, best match first. */
    public List<Solution> suggest(String project, String text, int limit) {
        return Caller.await(logs.suggest(project, text, limit));
    }

    /** Rates a knowledge base entry as helpful or not, which adjusts its score. */
    public void vote(String project, String solutionId, boolean helpful) {
        Caller.await(logs.vote(project, solutionId, helpful));
    }

    /** Explains a log message or a stack trace. */
    public Explanation explain(String project, String text) {
        return Caller.await(logs.explain(project, text));
    }

    /** Explains a message pattern. */
    public Explanation explainPattern(String project, String patternId) {
        return Caller.await(logs.explainPattern(project, patternId));
    }

    /**
     * Answers a question about an analysis. The conversation alternates questions and answers, and ends with the
     * question.
     */
    public Explanation chat(String project, String analysisId, List<String> conversation) {
        return Caller.await(logs.chat(project, analysisId, conversation));
    }

    /** Summarizes an analysis for an AI model within a token budget. The cursor is empty for the first page. */
    public Evidence context(String project, String analysisId, Evidence.Tier tier, Optional<String> cursor) {
        return Caller.await(logs.context(project, analysisId, tier, cursor));
    }

    /** Creates an issue ticket, which keeps these patterns as its evidence. */
    public Ticket createTicket(String project, String title, String description, Collection<String> patternIds) {
        return Caller.await(logs.createTicket(project, title, description, patternIds));
    }

    /** Lists the issue tickets of a project. */
    public Stream<Ticket> tickets(String project, LogFilter filter) {
        return logs.tickets(project, filter).stream();
    }

    /** Changes the status of a ticket, for example to {@code resolved}. */
    public Ticket updateTicket(String project, String id, String status) {
        return Caller.await(logs.updateTicket(project, id, status));
    }

    /** Creates a link that shows a completed analysis without a login until its TTL expires. */
    public Share share(String project, String analysisId, Duration ttl, Optional<String> password) {
        return Caller.await(logs.share(project, analysisId, ttl, password));
    }

    /** Lists the share links of a project. */
    public Stream<Share> shares(String project, LogFilter filter) {
        return logs.shares(project, filter).stream();
    }

    /** Revokes a share link. */
    public Share revokeShare(String project, String id) {
        return Caller.await(logs.revokeShare(project, id));
    }
}
