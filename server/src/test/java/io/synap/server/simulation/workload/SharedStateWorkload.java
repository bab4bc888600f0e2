package io.synap.server.simulation.workload;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.simulation.workload.ClusterClient.Transport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Creates topics, roles or function libraries, which takes several steps in several shard groups. One that was confirmed must
 * exist in the end, and one that was refused as not executed must not. Confined to simulated threads.
 */
final class SharedStateWorkload implements Workload {
    /** All names fit on the first page of a list. */
    private static final int CREATIONS_MAX = 40;

    /** What is created. */
    enum Kind {
        TOPIC,
        ROLE,
        LIBRARY
    }

    private final WorkloadContext context;
    private final Kind kind;
    private final Map<String, Request> creations = new LinkedHashMap<>();

    SharedStateWorkload(WorkloadContext context, Kind kind) {
        this.context = context;
        this.kind = kind;
    }

    @Override
    public void start() {
        ClusterClient client = newClient();
        context.repeat(client.name, 1500, () -> {
            if (creations.size() < CREATIONS_MAX) {
                // The suffix keeps a name from being the prefix of another.
                String name = "shared" + context.nextId() + "x";
                Request request = client.call(create(name));
                creations.put(name, request);
                context.count(this + " " + request.outcome);
            }
        });
    }

    private ClusterClient newClient() {
        ClusterClient client = new ClusterClient(context, toString());
        return kind == Kind.LIBRARY ? client.over(Transport.RESP) : client.overJson();
    }

    private Command create(String name) {
        return switch (kind) {
            case TOPIC -> json(Command.Retry.NEVER, "topic.create", "'topic':'" + name + "','num_partitions':16");
            case ROLE -> json(Command.Retry.NEVER, "role.set", "'name':'" + name + "','permissions':[]");
            case LIBRARY ->
                resp(
                        Command.Retry.NEVER,
                        "FUNCTION",
                        "LOAD",
                        "#!lua name=" + name + "\nredis.register_function('" + name + "', function() return 1 end)");
        };
    }

    private Command list() {
        return switch (kind) {
            case TOPIC -> json(Command.Retry.ALWAYS, "topic.list", "");
            case ROLE -> json(Command.Retry.ALWAYS, "role.list", "");
            case LIBRARY -> resp(Command.Retry.ALWAYS, "FUNCTION", "LIST");
        };
    }

    private static Command json(Command.Retry retry, String name, String fields) {
        return Command.of(retry, "", name, fields, JsonNode::toString);
    }

    private static Command resp(Command.Retry retry, String... arguments) {
        return new Command(retry, List.of(arguments), List.of(), reply -> reply, "", "", reply -> reply, List.of(), 0);
    }

    @Override
    public void verify() throws InterruptedException {
        for (int member = 0; member < context.members().size(); member++) {
            ClusterClient client = newClient().pinnedTo(member);
            String listed = awaitConfirmedNames(client);
            creations.forEach((name, request) -> {
                if (request.failed() && listed.contains(name)) {
                    throw new AssertionError("a request that was refused as not executed has taken effect: " + request);
                }
            });
            client.close();
        }
    }

    /** Returns a list with all confirmed names. A group may copy the last of them a moment after the reply. */
    private String awaitConfirmedNames(ClusterClient client) throws InterruptedException {
        long since = context.timestamp();
        while (true) {
            String listed = String.valueOf(client.callUntilSuccess(list()).value);
            List<Request> missing = creations.entrySet().stream()
                    .filter(creation -> creation.getValue().succeeded() && !listed.contains(creation.getKey()))
                    .map(Map.Entry::getValue)
                    .toList();
            if (missing.isEmpty()) {
                return listed;
            }
            context.requireProgress(since, () -> "confirmed requests have no effect: " + missing);
            Thread.sleep(250);
        }
    }

    @Override
    public String toString() {
        return switch (kind) {
            case TOPIC -> "topics";
            case ROLE -> "roles";
            case LIBRARY -> "libraries";
        };
    }
}
