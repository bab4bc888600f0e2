package io.synap.cli.catalogue;

import static io.synap.cli.command.ResultPrinter.field;
import static io.synap.cli.command.ResultPrinter.result;

import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ClientCommand;
import io.synap.cli.command.FollowOptions;
import io.synap.cli.command.JsonRequestConverter;
import io.synap.cli.command.RequestBuilder;
import io.synap.cli.output.JsonValueFormatter;
import io.synap.cli.output.PlainTextFormatter;
import io.synap.client.wire.Value;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;

/** Sends any command of the server by its name. Stateless. */
public final class GenericCallCommand {
    private static final Set<String> OTHER_SUBSCRIPTIONS = Set.of("kv.watch", "presence.join");

    private static final CliParameter<String> NAME = CliParameter.text("[COMMAND]", "", "");
    private static final CliParameter<List<String>> FIELDS = CliParameter.texts("[NAME=VALUE...]", "", "");
    private static final CliParameter<Boolean> LIST =
            CliParameter.flag("--list", "", "List the names of all commands of the server.");
    private static final CliParameter<String> JSON = CliParameter.text(
            "--json OBJECT", "", "Arguments as a JSON object, - for standard input, or @FILE for a file.");

    private GenericCallCommand() {}

    public static ClientCommand command() {
        return new ClientCommand(
                        "command",
                        "Send any command of the server by its name, such as kv.get or queue.publish. Subscriptions"
                                + " print events until interrupted.")
                .with(NAME, FIELDS)
                .with(LIST, JSON)
                .with(FollowOptions.ALL)
                .usage(help -> help.footer(
                        "",
                        "NAME=VALUE is text (also - and @FILE), NAME:=JSON is any JSON value:",
                        "  synap command queue.publish queue=mail payload=hello priority:=7",
                        "  synap command stream.subscribe room=orders from=first --count 10"))
                .runs(GenericCallCommand::run);
    }

    private static int run(CliInvocation run) {
        if (run.has(NAME) == run.has(LIST)) {
            throw run.misused("use either COMMAND or --list");
        }
        if (run.has(LIST)) {
            return field("commands").print(run, run.call("command.list", new RequestBuilder()));
        }
        String name = run.get(NAME);
        RequestBuilder request = request(run);
        if (name.endsWith(".subscribe") || OTHER_SUBSCRIPTIONS.contains(name)) {
            return FollowOptions.print(
                    run,
                    name,
                    request,
                    "following; Ctrl-C ends it",
                    (_, event) -> event.type() + "  "
                            + PlainTextFormatter.escaped(
                                    JsonValueFormatter.of(new Value.Structure(event.members())), true));
        }
        // Always over the WebSocket, because a route of HTTP cannot carry every kind of argument.
        Value reply = CliInvocation.await(run.client().command(name, request.make()));
        return result().okIf(answer -> !answer.isNull()).print(run, reply);
    }

    private static RequestBuilder request(CliInvocation run) {
        RequestBuilder request = new RequestBuilder();
        for (String argument : run.find(FIELDS).orElse(List.of())) {
            int equals = argument.indexOf('=');
            if (equals < 1 || argument.startsWith(":=")) {
                throw run.misused("'" + argument + "' is neither NAME=VALUE nor NAME:=JSON");
            }
            boolean isJson = argument.charAt(equals - 1) == ':';
            String name = argument.substring(0, isJson ? equals - 1 : equals);
            String value = argument.substring(equals + 1);
            if (request.has(name)) {
                throw run.misused("'" + name + "' is specified twice");
            }
            if (!isJson) {
                request.bytes(name, run.content(value));
            } else if (JsonRequestConverter.isDocument(value)) {
                request.json(name, value);
            } else {
                throw run.misused("'" + value + "' is not valid JSON");
            }
        }
        run.find(JSON).ifPresent(document -> request.and(JsonRequestConverter.members(bytes(run, document), "--json")));
        return request;
    }

    private static byte[] bytes(CliInvocation run, String document) {
        return document.equals("-") || document.startsWith("@")
                ? run.content(document)
                : document.getBytes(StandardCharsets.UTF_8);
    }
}
