package io.synap.analysis.command;

import java.util.ArrayList;
import java.util.List;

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
 */
public record LogCommand(
        String name,
        Right right,
        String summary,
        List<Route> routes,
        String takes,
        String answers,
        boolean filters,
        Body body,
        int status) {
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

    /** The start of the paths that are about one project. */
    public static final String PROJECT = "/api/v1/projects/{project}";

    public static LogCommand of(String name, Right right, String summary) {
        return new LogCommand(name, right, summary, List.of(), "", "", false, Body.ARGUMENTS, 200);
    }

    public LogCommand at(String method, String path) {
        List<Route> all = new ArrayList<>(routes);
        all.add(new Route(method, path));
        return new LogCommand(name, right, summary, List.copyOf(all), takes, answers, filters, body, status);
    }

    public LogCommand takes(String fields) {
        return new LogCommand(name, right, summary, routes, fields, answers, filters, body, status);
    }

    public LogCommand answers(String fields) {
        return new LogCommand(name, right, summary, routes, takes, fields, filters, body, status);
    }

    /** It answers a list, and takes the arguments of all lists beside those so far. */
    public LogCommand listing() {
        String all = takes + " order_by?:string order?:string limit?:integer offset?:integer" + " cursor?:string";
        return new LogCommand(
                name, right, summary, routes, all.strip(), "data:array error:any metadata:object", true, body, status);
    }

    /** It also takes these arguments, and any of the form {@code field__operator}. */
    public LogCommand filtering(String fields) {
        return new LogCommand(
                name, right, summary, routes, (takes + " " + fields).strip(), answers, true, body, status);
    }

    public LogCommand reading(Body kind) {
        return new LogCommand(name, right, summary, routes, takes, answers, filters, kind, status);
    }

    public LogCommand status(int code) {
        return new LogCommand(name, right, summary, routes, takes, answers, filters, body, code);
    }
}
