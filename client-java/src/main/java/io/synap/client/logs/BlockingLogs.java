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

    /** See {@link Logs#createProject}. */
    public LogProject createProject(String id) {
        return Caller.await(logs.createProject(id));
    }

    /** See {@link Logs#project}. */
    public LogProject project(String id) {
        return Caller.await(logs.project(id));
    }

    /** See {@link Logs#projects}. */
    public Stream<LogProject> projects(LogFilter filter) {
        return logs.projects(filter).stream();
    }

    /** See {@link Logs#deleteProject}. */
    public void deleteProject(String id, boolean hard) {
        Caller.await(logs.deleteProject(id, hard));
    }

    /** See {@link Logs#send}. */
    public LogReceipt send(String project, String source, Collection<String> lines) {
        return Caller.await(logs.send(project, source, lines));
    }

    /** See {@link Logs#records}. */
    public Stream<LogRecord> records(String project, LogFilter filter) {
        return logs.records(project, filter).stream();
    }

    /** See {@link Logs#search}. */
    public SearchPage search(String project, String query, LogFilter filter, int limit) {
        return Caller.await(logs.search(project, query, filter, limit));
    }

    /** See {@link Logs#patterns}. */
    public Stream<LogPattern> patterns(String project, LogFilter filter) {
        return logs.patterns(project, filter).stream();
    }

    /** See {@link Logs#startAnalysis}. */
    public Analysis startAnalysis(String project, String name, LogFilter filter) {
        return Caller.await(logs.startAnalysis(project, name, filter));
    }

    /** See {@link Logs#analysis}. */
    public Analysis analysis(String project, String id) {
        return Caller.await(logs.analysis(project, id));
    }

    /** See {@link Logs#awaitAnalysis}. */
    public Analysis awaitAnalysis(String project, String id, Duration wait) {
        return Caller.await(logs.awaitAnalysis(project, id, wait));
    }

    /** See {@link Logs#analyses}. */
    public Stream<Analysis> analyses(String project, LogFilter filter) {
        return logs.analyses(project, filter).stream();
    }

    /** See {@link Logs#addSolution}. */
    public Solution addSolution(String project, String title, String example, String cause, String solution) {
        return Caller.await(logs.addSolution(project, title, example, cause, solution));
    }

    /** See {@link Logs#solutions}. */
    public Stream<Solution> solutions(String project, LogFilter filter) {
        return logs.solutions(project, filter).stream();
    }

    /** See {@link Logs#suggest}. */
    public List<Solution> suggest(String project, String text, int limit) {
        return Caller.await(logs.suggest(project, text, limit));
    }

    /** See {@link Logs#vote}. */
    public void vote(String project, String solutionId, boolean helpful) {
        Caller.await(logs.vote(project, solutionId, helpful));
    }

    /** See {@link Logs#explain}. */
    public Explanation explain(String project, String text) {
        return Caller.await(logs.explain(project, text));
    }

    /** See {@link Logs#explainPattern}. */
    public Explanation explainPattern(String project, String patternId) {
        return Caller.await(logs.explainPattern(project, patternId));
    }

    /** See {@link Logs#chat}. */
    public Explanation chat(String project, String analysisId, List<String> conversation) {
        return Caller.await(logs.chat(project, analysisId, conversation));
    }

    /** See {@link Logs#context}. */
    public Evidence context(String project, String analysisId, Evidence.Tier tier, Optional<String> cursor) {
        return Caller.await(logs.context(project, analysisId, tier, cursor));
    }

    /** See {@link Logs#createTicket}. */
    public Ticket createTicket(String project, String title, String description, Collection<String> patternIds) {
        return Caller.await(logs.createTicket(project, title, description, patternIds));
    }

    /** See {@link Logs#tickets}. */
    public Stream<Ticket> tickets(String project, LogFilter filter) {
        return logs.tickets(project, filter).stream();
    }

    /** See {@link Logs#updateTicket}. */
    public Ticket updateTicket(String project, String id, String status) {
        return Caller.await(logs.updateTicket(project, id, status));
    }

    /** See {@link Logs#share}. */
    public Share share(String project, String analysisId, Duration ttl, Optional<String> password) {
        return Caller.await(logs.share(project, analysisId, ttl, password));
    }

    /** See {@link Logs#shares}. */
    public Stream<Share> shares(String project, LogFilter filter) {
        return logs.shares(project, filter).stream();
    }

    /** See {@link Logs#revokeShare}. */
    public Share revokeShare(String project, String id) {
        return Caller.await(logs.revokeShare(project, id));
    }
}
