package io.synap.extension.command;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * A command of log analysis with its routes, as the server puts it into its catalogue. Immutable.
 *
 * <p>The server checks {@code right} on the argument {@code project} if the command takes one; otherwise the handler checks each
 * project that it uses.
 *
 * @param name {@code logs.} and a verb
 * @param takes its arguments with those of the path, as {@code name:type} or {@code name?:type} with blanks between them
 * @param answers the members of its result, in the same way
 * @param filters whether it also takes any argument of the form {@code field__operator}
 * @param status of a successful answer over HTTP, if the handler sets none
 * @param media the types that its routes answer with; empty for JSON only
 */
public record LogCommand(
        String name,
        ProjectPermission right,
        String summary,
        List<Route> routes,
        String takes,
        String answers,
        boolean filters,
        Body body,
        int status,
        Set<Trait> traits,
        List<String> media) {
    /** @param path the whole path; a variable part such as {@code {project}} is the argument with that name */
    public record Route(String method, String path) {}

    /** How a route gets the body of a request. */
    public enum Body {
        /** A JSON object with arguments, if the method has a body. The command can be called by name on every transport. */
        ARGUMENTS,
        /** Any bytes up to {@code http.body_bytes_max}, possibly with a Content-Encoding. Arguments are in the query. */
        BYTES,
        /** The same without that limit. The handler reads them while they arrive. */
        STREAM
    }

    /** What sets a command apart from most. */
    public enum Trait {
        /** Its routes can answer with a {@link ExtensionReply.Stream}. It runs on the threads for streams. */
        STREAMS,
        /** It can take seconds. It runs on the threads for slow commands, also if it streams. */
        SLOW,
        /** It can ask an AI model. It is {@link #SLOW}, and counts in the rate class {@code ai}. */
        AI,
        /**
         * It needs no login, and pages of every site may lead to it. Its path is a secret, which the server does not log. It
         * cannot be called by name, and its handler checks all rights.
         */
        PUBLIC,
        /** It needs its right on {@code replay:PROJECT} instead of that on the logs. Its handler checks the project. */
        REPLAYS,
        /** It needs its right on queues instead of projects. Its handler checks the name. */
        ON_QUEUES,
        /** It writes, but needs only the right to read, as the commands of a consumer do. */
        CONSUMES,
        /** It needs the right to administer the server instead of a right on projects. */
        ADMINISTERS
    }

    /** The start of the paths that are about one project. */
    public static final String PROJECT = "/api/v1/projects/{project}";

    public static LogCommand of(String name, ProjectPermission right, String summary) {
        return new LogCommand(name, right, summary, List.of(), "", "", false, Body.ARGUMENTS, 200, Set.of(), List.of());
    }

    public LogCommand at(String method, String path) {
        List<Route> all = new ArrayList<>(routes);
        all.add(new Route(method, path));
        return new LogCommand(
                name, right, summary, List.copyOf(all), takes, answers, filters, body, status, traits, media);
    }

    public LogCommand takes(String fields) {
        return new LogCommand(name, right, summary, routes, fields, answers, filters, body, status, traits, media);
    }

    public LogCommand answers(String fields) {
        return new LogCommand(name, right, summary, routes, takes, fields, filters, body, status, traits, media);
    }

    /** It answers a list, and takes the arguments of all lists beside those so far. */
    public LogCommand listing() {
        String all = takes + " order_by?:string order?:string limit?:integer offset?:integer" + " cursor?:string";
        return new LogCommand(
                name,
                right,
                summary,
                routes,
                all.strip(),
                "data:array error:any metadata:object",
                true,
                body,
                status,
                traits,
                media);
    }

    /** It also takes these arguments, and any of the form {@code field__operator}. */
    public LogCommand filtering(String fields) {
        return new LogCommand(
                name,
                right,
                summary,
                routes,
                (takes + " " + fields).strip(),
                answers,
                true,
                body,
                status,
                traits,
                media);
    }

    public LogCommand reading(Body kind) {
        return new LogCommand(name, right, summary, routes, takes, answers, filters, kind, status, traits, media);
    }

    public LogCommand status(int code) {
        return new LogCommand(name, right, summary, routes, takes, answers, filters, body, code, traits, media);
    }

    public LogCommand with(Trait first, Trait... more) {
        Set<Trait> all = EnumSet.of(first, more);
        all.addAll(traits);
        return new LogCommand(
                name, right, summary, routes, takes, answers, filters, body, status, Set.copyOf(all), media);
    }

    /** Its routes answer with these types. The first is the usual one. */
    public LogCommand answersAs(String... types) {
        return new LogCommand(
                name, right, summary, routes, takes, answers, filters, body, status, traits, List.of(types));
    }

    public boolean has(Trait trait) {
        return traits.contains(trait);
    }

    /** Whether it can hold its thread for long. Its client must keep the connection open until it has the answer. */
    public boolean isLong() {
        return has(Trait.STREAMS) || has(Trait.SLOW) || has(Trait.AI);
    }

    /** Whether every transport can call it by its name. One with {@link #media} must declare its {@link #answers} for that. */
    public boolean isNamed() {
        return body == Body.ARGUMENTS && !has(Trait.PUBLIC) && (media.isEmpty() || !answers.isEmpty());
    }
}
