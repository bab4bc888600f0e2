package io.synap.server.cli;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.PollDelay;
import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.CliResultBuilder;
import io.synap.client.error.ClientFault;
import io.synap.client.error.IndeterminateException;
import io.synap.client.error.RejectedException;
import io.synap.client.error.SynapClientException;
import io.synap.client.error.UnavailableException;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.Plural;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.cluster.promotion.CommittedPromotion;
import io.synap.server.cluster.promotion.PromotionJson;
import io.synap.server.cluster.promotion.PromotionPlan;
import io.synap.server.cluster.promotion.PromotionPlanner;
import io.synap.server.cluster.promotion.ReplicaPromotion;
import io.synap.server.cluster.promotion.ReplicaSurvey;
import io.synap.server.config.ClusterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The command {@code cluster promote}. It takes one replica of each shard group through the steps of
 * {@link ReplicaPromotion}, and keeps no state of its own. An instance is one run, confined to one thread.
 */
final class ClusterPromoteCommand {
    private static final String ROUTE = "/api/v1/replication/promote-group";
    private static final int RAFT_PORT_DEFAULT = 15700;
    private static final List<String> COLUMNS = List.of("group", "replica", "member", "shards");

    /** A step can read a replica's whole log, copy history files, or wait for a restart. */
    private static final Duration STEP_TIME_MAX = Duration.ofMinutes(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private static final CliParameter<List<String>> REPLICAS =
            CliParameter.texts("REPLICA...", "", "The HTTP address of one replica of each shard group, in any order.");
    private static final CliParameter<List<String>> NODES = CliParameter.texts(
                    "--node NAME@HOST:PORT",
                    "",
                    "The name and the Raft address that a replica gets. Repeat it for each, in the same order."
                            + " Default: n1, the replica's host and 15700.")
            .withDefault(List.of());
    private static final CliParameter<List<Long>> LOST = CliParameter.numbers(
                    "--lost GROUP", "", "A shard group that has no replica; can be repeated.")
            .withDefault(List.of());
    private static final CliParameter<Boolean> ALLOW_INCOMPLETE = CliParameter.flag(
            "--allow-incomplete", "", "Promote although shards start empty, or history files are missing.");
    private static final CliParameter<Boolean> FORCE =
            CliParameter.flag("--force", "", "Promote although a replica is connected to its primary, as in a drill.");
    private static final CliParameter<Boolean> YES =
            CliParameter.flag("-y, --yes", "", "Promote. The replicas then never follow their primaries again.");

    private final CliInvocation run;
    private final List<String> replicas;

    /** The replicas that have committed to no plan. */
    private final Map<String, ReplicaSurvey> surveys = new LinkedHashMap<>();

    private final Map<String, CommittedPromotion> committed = new LinkedHashMap<>();

    private ClusterPromoteCommand(CliInvocation run) {
        this.run = run;
        this.replicas = run.get(REPLICAS);
    }

    static CliCommand command() {
        return new CliCommand(
                        "promote",
                        "After the loss of a region, turn the replicas of all shard groups into one cluster. Shows"
                                + " only the plan without --yes.")
                .with(REPLICAS, NODES, LOST, ALLOW_INCOMPLETE, FORCE, YES)
                .runs(invocation -> new ClusterPromoteCommand(invocation).execute());
    }

    private int execute() {
        Map<String, ClusterMember> members = members();
        inspectAll();
        PromotionPlan plan = committed.isEmpty() ? plan(members) : committedPlan();
        surveys.forEach((replica, survey) -> call(
                replica, step("check").text("node", plan.group(survey.group()).member())));
        if (!run.has(YES)) {
            printPlan(plan);
            surveys.forEach((replica, survey) -> {
                if (survey.connected()) {
                    printLine("warning: " + replica + " is connected to its primary, which still runs");
                }
            });
            printResult(plan, /* isPromoted= */ false, "Nothing was changed. Repeat the command with --yes.");
            return ExitCodes.OK;
        }
        PromotionPlan finalPlan = detachAll(plan, members);
        printPlan(finalPlan);
        commitAndAwait(finalPlan);
        printResult(finalPlan, /* isPromoted= */ true, describeNextSteps(finalPlan));
        return ExitCodes.OK;
    }

    private Map<String, ClusterMember> members() {
        List<String> nodes = run.get(NODES);
        if (!nodes.isEmpty() && nodes.size() != replicas.size()) {
            throw run.usageError("give --node once for each replica, in the same order");
        }
        Map<String, ClusterMember> members = new HashMap<>();
        for (int i = 0; i < replicas.size(); i++) {
            String host = ServerAddress.parse(replicas.get(i)).host();
            String node = nodes.isEmpty() ? "n1@" + host + ":" + RAFT_PORT_DEFAULT : nodes.get(i);
            ClusterMember member = ClusterConfig.parseMembers(
                            List.of(node), problem -> run.usageError("--node: " + problem))
                    .getFirst();
            if (members.put(replicas.get(i), member) != null) {
                throw run.usageError(replicas.get(i) + " is named twice");
            }
        }
        return members;
    }

    private void inspectAll() {
        surveys.clear();
        for (String replica : replicas) {
            Value status = call(replica, step("inspect"));
            String report = status.get("report").text();
            if (status.get("stage").text().equals("replica")) {
                surveys.put(replica, PromotionJson.decode(report, ReplicaSurvey.class));
            } else {
                committed.put(replica, PromotionJson.decode(report, CommittedPromotion.class));
            }
        }
    }

    private PromotionPlan plan(Map<String, ClusterMember> members) {
        List<PromotionPlanner.Candidate> candidates = new ArrayList<>();
        surveys.forEach((replica, survey) -> candidates.add(
                new PromotionPlanner.Candidate(replica, Objects.requireNonNull(members.get(replica)), survey)));
        Set<Integer> lostGroups = run.get(LOST).stream()
                .map(group -> Math.clamp(group, 0, Integer.MAX_VALUE))
                .collect(Collectors.toSet());
        try {
            return PromotionPlanner.plan(UUID.randomUUID().toString(), candidates, lostGroups);
        } catch (SynapException e) {
            throw refusal(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the plan of an earlier run, after checking that the named servers are exactly its groups. */
    private PromotionPlan committedPlan() {
        Map.Entry<String, CommittedPromotion> first =
                committed.entrySet().iterator().next();
        PromotionPlan plan = first.getValue().plan();
        for (String replica : replicas) {
            ReplicaSurvey survey = surveys.get(replica);
            CommittedPromotion promotion = committed.get(replica);
            if ((survey != null && !plan.fits(survey))
                    || (promotion != null && !promotion.plan().equals(plan))) {
                throw refusal(first.getKey() + " is promoted already, and its plan was not made for " + replica);
            }
        }
        Map<Integer, String> named = replicasByGroup();
        if (named.size() != replicas.size() || named.size() != plan.groups().size()) {
            throw refusal(first.getKey() + " is promoted already; name one server of each of its "
                    + Plural.of(plan.groups().size(), "group"));
        }
        run.output().note("this is the plan of an earlier command, which " + first.getKey() + " has stored");
        return plan;
    }

    /** Stops the replication, and returns the plan for the replicas' final state. */
    private PromotionPlan detachAll(PromotionPlan preliminaryPlan, Map<String, ClusterMember> members) {
        surveys.forEach((replica, survey) -> {
            if (survey.connected() && !run.has(FORCE)) {
                throw refusal(replica + " is connected to its primary, which still runs; stop the former cluster, or"
                        + " promote a copy of it with --force");
            }
        });
        if (!committed.isEmpty()) {
            surveys.keySet().forEach(replica -> call(replica, step("detach")));
            return preliminaryPlan;
        }
        requireAllShards(preliminaryPlan);
        replicas.forEach(replica -> call(replica, step("detach")));
        replicas.forEach(replica ->
                call(replica, step("fetch").value("sources", otherReplicationAddresses(replica, preliminaryPlan))));
        inspectAll();
        if (!committed.isEmpty()) {
            return committedPlan();
        }
        PromotionPlan plan = plan(members);
        requireAllShards(plan);
        surveys.forEach((replica, survey) -> {
            if (survey.missingHistoryFiles() > 0 && !run.has(ALLOW_INCOMPLETE)) {
                throw refusal(replica + " lacks " + Plural.of(survey.missingHistoryFiles(), "history file")
                        + " that no other replica has supplied; its log says why. The replicas are detached, but not"
                        + " promoted. Repeat the command, with --allow-incomplete to give up these events");
            }
        });
        return plan;
    }

    private void requireAllShards(PromotionPlan plan) {
        if (!plan.emptyShards().isEmpty() && !run.has(ALLOW_INCOMPLETE)) {
            throw refusal("no replica has the data of the shards " + plan.emptyShards()
                    + "; with --allow-incomplete, they start empty");
        }
    }

    private Value otherReplicationAddresses(String replica, PromotionPlan plan) {
        List<Value> addresses = new ArrayList<>();
        surveys.forEach((other, survey) -> {
            if (!other.equals(replica) && survey.replicationPort() != 0) {
                String host = plan.group(survey.group()).clusterMember().host();
                addresses.add(new Value.Text(host + ":" + survey.replicationPort()));
            }
        });
        return new Value.Sequence(addresses);
    }

    /** Group 1 commits first, so that it decides between concurrent commands. */
    private void commitAndAwait(PromotionPlan plan) {
        String encoded = PromotionJson.encode(plan);
        for (String replica : replicasByGroup().values()) {
            await(replica + " has not confirmed the plan", () -> {
                var _ = call(replica, step("commit").text("plan", encoded));
                return true;
            });
        }
        run.output().note("waiting until the replicas have restarted, and have reached each other");
        for (String replica : replicas) {
            await(
                    replica + " does not serve yet, and its log says why",
                    () -> call(replica, step("inspect")).get("stage").text().equals("serving"));
        }
    }

    /** Repeats an attempt until it succeeds, also while its server restarts. */
    private void await(String problem, BooleanSupplier attempt) {
        Duration timeout = run.deadlineOr(STEP_TIME_MAX);
        long startNanos = System.nanoTime();
        String lastFailure = "";
        do {
            try {
                if (attempt.getAsBoolean()) {
                    return;
                }
                lastFailure = "";
            } catch (UnavailableException | IndeterminateException e) {
                lastFailure = " (" + e.detail() + ")";
            }
            PollDelay.sleep(POLL_INTERVAL);
        } while (Duration.ofNanos(System.nanoTime() - startNanos).compareTo(timeout) < 0);
        throw SynapClientException.of(
                ClientFault.DEADLINE_PASSED, problem + lastFailure + "; repeat the command to finish it", null);
    }

    private Map<Integer, String> replicasByGroup() {
        Map<Integer, String> byGroup = new TreeMap<>();
        surveys.forEach((replica, survey) -> byGroup.put(survey.group(), replica));
        committed.forEach((replica, promotion) -> byGroup.put(promotion.group(), replica));
        return byGroup;
    }

    private List<Value> rows(PromotionPlan plan) {
        List<Value> rows = new ArrayList<>();
        replicasByGroup()
                .forEach((group, replica) -> rows.add(new CliResultBuilder()
                        .number("group", group)
                        .text("replica", replica)
                        .text("member", plan.group(group).member())
                        .number("shards", plan.shardsOf(group).size())
                        .build()));
        return rows;
    }

    private void printPlan(PromotionPlan plan) {
        if (!run.output().isJson()) {
            run.output().rows(COLUMNS, rows(plan));
        }
        plan.notes().forEach(this::printLine);
    }

    private void printLine(String line) {
        if (!run.output().isJson()) {
            run.output().value(new Value.Text(line), line);
        }
    }

    private void printResult(PromotionPlan plan, boolean isPromoted, String text) {
        List<Value> notes = plan.notes().stream().<Value>map(Value.Text::new).toList();
        run.output()
                .done(
                        new CliResultBuilder()
                                .flag("promoted", isPromoted)
                                .value("groups", new Value.Sequence(rows(plan)))
                                .value("notes", new Value.Sequence(notes))
                                .build(),
                        text);
    }

    private String describeNextSteps(PromotionPlan plan) {
        StringBuilder text = new StringBuilder(
                "Promoted. The cluster serves. In each server's settings, replace replication.follow with:");
        replicasByGroup()
                .forEach((group, replica) -> text.append("\n  %s  %s"
                        .formatted(
                                replica,
                                CommittedPromotion.describeSettings(
                                        plan.group(group).clusterMember()))));
        return text.toString();
    }

    private static CliResultBuilder step(String name) {
        return new CliResultBuilder().text("step", name);
    }

    private Value call(String replica, CliResultBuilder request) {
        try {
            return CliHttpClient.post(run, replica, ROUTE, request.build(), run.deadlineOr(STEP_TIME_MAX));
        } catch (RejectedException e) {
            throw SynapClientException.ofServer(e.code(), replica + " cannot be promoted: " + e.detail());
        }
    }

    private static SynapClientException refusal(String reason) {
        return SynapClientException.ofServer(ErrorCode.CLUSTER_REFUSED.name(), reason);
    }
}
