package io.synap.server.simulation.window;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.invariant.SafetyRule;
import io.synap.server.simulation.network.Interception;
import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.window.Window.MissedException;
import io.synap.server.simulation.window.WindowClient.Transport;
import io.synap.server.transport.http.header.HeaderNames;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The scripts for a follower of the other group, which sends its requests directly to the shard's owner. A request with
 * unknown shards first goes to its own leader, which returns it. Confined to the window's thread.
 */
final class DirectRouteWindows {
    /** Longer than the timeout of a heartbeat, and shorter than that of a session. */
    private static final Duration REPEAT_TIME = Duration.ofSeconds(5);

    /** Shorter than the timeout of a connection attempt. */
    private static final Duration PROMPT_TIME = Duration.ofSeconds(1);

    /** Covers a search for a group's leader that waits for one timeout, the poll interval, and the next search. */
    private static final Duration DISCOVERY_TIME = Duration.ofSeconds(5);

    /** Ratis lets the only voter of a group lead on after this pause. After ten seconds, it would step down. */
    private static final Duration TOLERATED_PAUSE = Duration.ofSeconds(8);

    /** After this pause, Ratis makes a leader step down. */
    private static final Duration LONG_PAUSE = Duration.ofSeconds(15);

    /**
     * A withheld write that its client knows as failed.
     *
     * @param repair lets the follower revoke the write's ticket
     */
    private record LostWrite(WindowClient writer, Interception write, Runnable repair) {}

    private record RelayedWrite(WindowClient writer, Interception write, CompletableFuture<Reply> reply) {}

    private final Window window;
    private final SimulatedNode owner;
    private final SimulatedNode ownLeader;
    private final SimulatedNode follower;
    private final WindowClient client;
    private final String key;
    private final String scores;

    DirectRouteWindows(Window window) throws MissedException {
        this(window, window.peers(window.otherLeader()).getFirst());
    }

    /** @param follower the node of the clients, which can also be the leader of the other group */
    DirectRouteWindows(Window window, SimulatedNode follower) throws MissedException {
        this.window = window;
        owner = window.leader();
        ownLeader = window.otherLeader();
        this.follower = follower;
        client = window.connect(follower, Transport.WEBSOCKET);
        key = window.key("direct");
        scores = key + "-scores";
        // These open both links.
        window.call(client, "SET " + key + " 0");
        window.call(client, unionThroughLeader(scores, scores));
    }

    /** A direct write is late, and the next request of its pipeline goes through the follower's own leader. */
    void delayDirectWrite() throws Exception {
        checkOrder(owner, "ZINCRBY " + scores + " 1 member", unionThroughLeader(scores, scores), 20);
        window.rules.count(SafetyRule.UNKNOWN_SHARDS_AWAIT_EARLIER_REQUEST);
    }

    /** A write to the follower's own leader is late, and the next request of its pipeline has a direct route. */
    void delayWriteToLeader() throws Exception {
        checkOrder(ownLeader, unionThroughLeader(scores, scores), "ZINCRBY " + scores + " 1 member", 11);
        window.rules.count(SafetyRule.REQUEST_AWAITS_UNKNOWN_SHARDS);
    }

    private void checkOrder(SimulatedNode firstReceiver, String first, String second, int score) throws Exception {
        window.call(client, "ZADD " + scores + " 1 member");
        Interception write = withhold(firstReceiver, Interception.containing(key));
        client.send(first);
        window.await("the first write", write::hasMatched);
        client.send(second);
        window.awaitEffects();
        write.close();
        window.require("a successful first write", client.receive().succeeded());
        window.require("a successful second write", client.receive().succeeded());
        window.expect("ZCOUNT " + scores + " " + score + " " + score, "1", "a follower has reordered a pipeline");
    }

    /** An idempotent write is late, and the follower can neither revoke its ticket nor open another link to the owner. */
    void repeatDirectWrite() throws Exception {
        String queue = "','payload':{'queue':'" + key + "-queue'}";
        window.call("'command':'queue.create" + queue);
        Interception pause = withhold(owner, Interception.containing("queue.pause"));
        CompletableFuture<Reply> reply = window.start(client, "'command':'queue.pause" + queue);
        window.await("the direct write", pause::hasMatched);
        Runnable repair = loseWithoutRevocation(pause, follower, owner);
        Thread.sleep(REPEAT_TIME);
        boolean hasWaited = !reply.isDone();
        if (hasWaited) {
            repair.run();
        }
        window.require("a successful repeat", reply.join().succeeded());
        window.call("'command':'queue.resume" + queue);
        pause.close();
        window.awaitEffects();
        if (!window.read("'command':'queue.stats" + queue).contains("\"paused\":false")) {
            throw new AssertionError("a write was executed after its repeat");
        }
        window.call("'command':'queue.delete" + queue);
        window.rules.countIf(SafetyRule.REPEAT_AWAITS_OWNERS_CONFIRMATION, hasWaited);
    }

    /** A direct write fails with an unknown outcome, and the follower cannot reach the owner when the next one arrives. */
    void loseDirectWrite() throws Exception {
        String ownKey = keyOfOwnGroup();
        LostWrite lost = loseWrite(owner, "SET " + key + " 1");
        expectPromptly(lost.writer, "SET " + ownKey + " 1", "a lost write has delayed a write to another group");
        boolean hasWaited = overwrite(lost, "a lost write was executed after a later one");
        window.rules.countIf(SafetyRule.WRITE_AWAITS_OWNERS_CONFIRMATION, hasWaited);
    }

    /** A direct write is lost, and the next one deletes its key together with a key of the client's own group. */
    void splitAfterLostWrite() throws Exception {
        String ownKey = keyOfOwnGroup();
        LostWrite lost = loseWrite(owner, "SET " + key + " 1");
        String keys = "','payload':{'keys':['" + ownKey + "','" + key + "']}";
        expectPromptly(lost.writer, "'command':'kv.mget" + keys, "a lost write has delayed a read across groups");
        var _ = overwrite(
                lost, "'command':'kv.mdel" + keys, /* deletes= */ true, "a lost write has revived a deleted key");
    }

    /** A direct write is lost, and the follower's leader forwards the next one, because the follower has become a relay. */
    void relayAfterLostWrite(Transport transport) throws Exception {
        String ownKey = keyOfOwnGroup();
        LostWrite lost = loseWrite(owner, "SET " + key + " 1");
        var _ = startRelaying();
        WindowClient relayed = window.connect(follower, transport);
        expectPromptly(relayed, "SET " + ownKey + " 1", "a lost write has delayed a relayed write to another group");
        var _ = overwrite(
                new LostWrite(relayed, lost.write, lost.repair),
                "SET " + key + " 2",
                /* deletes= */ false,
                "a lost write was executed after a relayed one over " + transport);
    }

    /** Makes the follower a relay, until the result is run. */
    private Runnable startRelaying() throws MissedException {
        ShardGroupTopology topology = window.probe(follower).data().groups();
        topology.setRelayRequired(true);
        Runnable stop = () -> topology.setRelayRequired(false);
        window.onHeal(stop::run);
        return stop;
    }

    /** The follower's leader loses a relayed write, and cannot revoke its ticket. The follower sends the next write directly. */
    void loseWriteBehindLeader(Transport transport) throws Exception {
        String ownKey = keyOfOwnGroup();
        RelayedWrite relayed = relayWrite(transport);
        Runnable repair = loseWithoutRevocation(relayed.write, ownLeader, owner);
        overwriteRelayed(relayed, repair, ownKey, "a write that the follower's leader has lost");
    }

    /** The follower loses its connection to its leader, which cannot revoke the ticket of the write that it has forwarded. */
    void loseConnectionOfRelayedWrite() throws Exception {
        String ownKey = keyOfOwnGroup();
        RelayedWrite relayed = relayWrite(Transport.HTTP, Transport.WEBSOCKET);
        Runnable repair = preventRevocation(ownLeader, owner);
        window.network.resetConnections(follower.host(), ownLeader.host(), port -> port == Ports.HTTP);
        overwriteRelayed(relayed, repair, ownKey, "a relayed write that the follower has lost");
    }

    private void overwriteRelayed(RelayedWrite relayed, Runnable repair, String ownKey, String subject)
            throws InterruptedException, MissedException {
        window.require("a failed write", !relayed.reply.join().succeeded());
        WindowClient neighbour = window.connect(follower, Transport.HTTP);
        window.awaitEffects();
        expectPromptly(neighbour, "SET " + ownKey + " 1", subject + " has delayed a write to the own group");
        boolean hasWaited = overwrite(
                new LostWrite(relayed.writer, relayed.write, repair), subject + " was executed after a direct one");
        window.rules.countIf(SafetyRule.WRITE_AWAITS_RELAY_FENCE, hasWaited);
    }

    /** The follower's leader is replaced while it is paused, and a write that it has forwarded arrives after a direct one. */
    void loseLeaderOfRelayedWrite() throws Exception {
        RelayedWrite relayed = relayWrite(Transport.HTTP, Transport.WEBSOCKET);
        window.pause(ownLeader, () -> {
            window.require("a failed write", !relayed.reply.join().succeeded());
            window.call(relayed.writer, "SET " + key + " 2");
            deliverLate(relayed.write, "a write that a former leader has forwarded was executed after a direct one");
        });
        window.rules.countIf(SafetyRule.RELAY_FENCE_ENDS_FORMER_SESSION, !follower.isLeader());
    }

    /** Withholds a relayed write on its way from the follower's leader to the owner. The follower then stops relaying. */
    private RelayedWrite relayWrite(Transport... transports) throws InterruptedException, MissedException {
        Runnable stopRelaying = startRelaying();
        WindowClient writer = window.connect(follower, transports);
        window.call(writer, "SET " + key + " 0");
        Interception write = withhold(ownLeader, owner, Interception.containing(key));
        CompletableFuture<Reply> reply = window.start(writer, "SET " + key + " 1");
        window.await("the relayed write", write::hasMatched);
        stopRelaying.run();
        return new RelayedWrite(writer, write, reply);
    }

    /** A write is lost on its way to the follower's own leader, and arrives there after a direct write to its key. */
    void loseWriteToLeader() throws Exception {
        LostWrite lost = loseWrite(ownLeader, unionThroughLeader(key, scores));
        window.call(lost.writer, "SET " + key + " 2");
        deliverLate(lost.write, "the follower's leader has forwarded a lost write after a later one");
        window.rules.count(SafetyRule.OWN_LEADER_RETURNS_LATE_WRITE);
    }

    /** The only voter of a group is paused after a lost write, so the session outlasts its timeout on the follower's clock. */
    void pauseOwner() throws Exception {
        window.removePeers(owner);
        LostWrite lost = loseWrite(owner, "SET " + key + " 1");
        window.pause(owner, () -> Thread.sleep(TOLERATED_PAUSE));
        boolean hasWaited = overwrite(lost, "a paused owner has executed a lost write after a later one");
        window.rules.countIf(SafetyRule.FENCE_OUTLASTS_PAUSE, hasWaited);
    }

    /**
     * The only voter is paused for so long that it steps down, and is elected again. The follower must find it, although
     * it still lists the removed members, which have no power.
     */
    void pauseOwnerUntilItStepsDown() throws Exception {
        window.removePeers(owner);
        LostWrite lost = loseWrite(owner, "SET " + key + " 1");
        window.pause(owner, () -> Thread.sleep(LONG_PAUSE));
        window.await("the owner's step-down", () -> !owner.isLeader());
        lost.repair.run();
        window.await("the owner's election", owner::isLeader);
        expectWithin(DISCOVERY_TIME, lost.writer, "SET " + key + " 2", "silent members have delayed a write");
        deliverLate(lost.write, "an owner has executed a lost write after it was elected again");
    }

    /** The owner never confirms the revocation, and gets the lost write after its successor has executed a later one. */
    void replaceOwner() throws Exception {
        LostWrite lost = loseWrite(owner, "SET " + key + " 1");
        if (window.random.chance(0.5)) {
            window.pause(owner, () -> overwriteAtSuccessor(lost));
        } else {
            window.startTransfer(owner, window.peers(owner).getFirst());
            overwriteAtSuccessor(lost);
        }
        Thread.sleep(window.random.millis(0, 1_000));
        deliverLate(lost.write, "a former leader has forwarded a lost write after a later one");
    }

    private void overwriteAtSuccessor(LostWrite lost) throws InterruptedException, MissedException {
        var _ = window.awaitSuccessor(owner);
        window.call(lost.writer, "SET " + key + " 2");
    }

    /** The shard migrates while the revocation is unconfirmed, and its former owner gets the lost write after a later one. */
    void migrateAfterLostWrite() throws Exception {
        LostWrite lost = loseWrite(owner, "SET " + key + " 1");
        window.move();
        window.call(lost.writer, "SET " + key + " 2");
        deliverLate(lost.write, "a shard's former owner has forwarded a lost write after a later one");
        window.rules.count(SafetyRule.FORMER_OWNER_RETURNS_LATE_WRITE);
    }

    private LostWrite loseWrite(SimulatedNode receiver, String command) throws InterruptedException, MissedException {
        WindowClient writer = window.random.chance(0.5) ? client : window.connect(follower, Transport.HTTP);
        // A follower closes the idle links of a WebSocket.
        window.call(writer, "SET " + key + " 0");
        Interception write = withhold(receiver, Interception.containing(key));
        CompletableFuture<Reply> reply = window.start(writer, command);
        window.await("the first write", write::hasMatched);
        Runnable repair = loseWithoutRevocation(write, follower, receiver);
        window.require("a failed write", !reply.join().succeeded());
        return new LostWrite(writer, write, repair);
    }

    /** Returns whether the second write has waited for the revocation. */
    private boolean overwrite(LostWrite lost, String violation) throws InterruptedException, MissedException {
        // The union of an empty set deletes the key.
        boolean deletes = window.random.chance(0.5);
        return overwrite(lost, deletes ? unionThroughLeader(key, scores) : "SET " + key + " 2", deletes, violation);
    }

    private boolean overwrite(LostWrite lost, String command, boolean deletes, String violation)
            throws InterruptedException, MissedException {
        CompletableFuture<Reply> reply = window.start(lost.writer, command);
        Thread.sleep(REPEAT_TIME);
        boolean hasWaited = !reply.isDone();
        if (hasWaited) {
            lost.repair.run();
        }
        window.require("the second write", reply.join().succeeded());
        lost.write.close();
        window.awaitEffects();
        window.expect((deletes ? "EXISTS " : "GET ") + key, deletes ? "0" : "2", violation);
        return hasWaited;
    }

    private void deliverLate(Interception write, String violation) throws InterruptedException {
        write.close();
        window.awaitEffects();
        window.expect("GET " + key, "2", violation);
    }

    /** The owner stays unreachable until two pipelined writes have timed out, and the follower's session has expired. */
    void outlastDirectSession() throws Exception {
        String queue = "','payload':{'queue':'" + key + "-queue'}";
        window.call("'command':'queue.create" + queue);
        Interception pause = withhold(owner, Interception.containing("queue.pause"));
        client.send("'command':'queue.pause" + queue);
        window.await("the direct write", pause::hasMatched);
        Runnable repair = loseWithoutRevocation(pause, follower, owner);
        client.send("'command':'queue.pause" + queue);
        for (Reply reply : List.of(client.receive(), client.receive())) {
            if (!reply.hasCode(code -> code == ErrorCode.NO_LEADER || code == ErrorCode.LEADER_LOST)) {
                throw new AssertionError("the timeout of a request for another group has ended with " + reply.text());
            }
        }
        repair.run();
        Thread.sleep(REPEAT_TIME);
        expectPromptly(client, "'command':'queue.resume" + queue, "a write still waits for an expired session");
        pause.close();
        window.awaitEffects();
        if (!window.read("'command':'queue.stats" + queue).contains("\"paused\":false")) {
            throw new AssertionError("a write of an expired session was executed");
        }
        window.call("'command':'queue.delete" + queue);
    }

    /** A transaction for the follower's own group follows a lost direct write whose revocation is unconfirmed. */
    void runTransactionAfterLostWrite() throws Exception {
        String ownKey = keyOfOwnGroup();
        window.call("SET " + ownKey + " 0");
        var _ = loseWrite(owner, "SET " + key + " 1");
        String id = "','payload':{'client_id':'" + key + "'";
        String violation = "a lost write has delayed a transaction in another group";
        expectPromptly(client, "'command':'transaction.multi" + id + "}", violation);
        expectPromptly(client, "'command':'kv.set" + id + ",'key':'" + ownKey + "','value':'1'}", violation);
        window.expect("GET " + ownKey, "0", "a step of a transaction was executed without it");
        expectPromptly(client, "'command':'transaction.exec" + id + "}", violation);
        window.expect("GET " + ownKey, "1", "a transaction has lost its step");
    }

    /** A direct write is late, and its pipeline continues with requests for its shard and for the follower's own group. */
    void overtakeDirectWrite() throws Exception {
        String ownKey = keyOfOwnGroup();
        Interception write = withhold(owner, Interception.containing(key));
        List<String> pipeline = List.of(
                "SET " + key + " 1",
                "'command':'kv.mset','payload':{'pairs':{'" + key + "':'2'}}",
                "'command':'kv.mget','payload':{'keys':['" + ownKey + "']}",
                "SET " + ownKey + " 1",
                "'command':'topic.list','payload':{}");
        client.send(pipeline.getFirst());
        window.await("the direct write", write::hasMatched);
        pipeline.stream().skip(1).forEach(client::send);
        Thread.sleep(PROMPT_TIME);
        window.require("the same leader", ownLeader.isLeader());
        window.expect("GET " + ownKey, "1", "a late direct write has delayed a write to another group");
        write.close();
        for (String request : pipeline) {
            window.require("the success of " + request, client.receive().succeeded());
        }
        window.expect("GET " + key, "2", "a follower has reordered a pipeline");
    }

    /** The owner's HTTP port drops the follower's segments while a read is in flight. */
    void dropOwnersPort() throws Exception {
        String ownKey = keyOfOwnGroup();
        WindowClient reader = window.random.chance(0.5) ? client : window.connect(follower, Transport.HTTP);
        Interception read = withhold(owner, Interception.containing(key));
        CompletableFuture<Reply> reply = window.start(reader, "GET " + key);
        window.await("the direct read", read::hasMatched);
        window.onHeal(window.network.block(follower.host(), owner.host(), port -> port == Ports.HTTP));
        read.resetSender();
        if (!reply.join().hasCode(code -> code == ErrorCode.NO_LEADER || code == ErrorCode.LEADER_LOST)) {
            throw new AssertionError("a read at an unreachable owner has ended with "
                    + reply.join().text());
        }
        expectPromptly(reader, "SET " + ownKey + " 1", "an unreachable owner has delayed a write to another group");
        window.heal();
        Thread.sleep(REPEAT_TIME);
        expectPromptly(window.connect(follower, reader.transport), "GET " + key, "a follower still avoids the owner");
    }

    /** A group that has just been added has no shard, so it gets one. */
    private String keyOfOwnGroup() throws InterruptedException, MissedException {
        ShardGroupTopology topology = window.probe(ownLeader).data().groups();
        if (!topology.servesAny()) {
            int shard = (window.shard + 1) % HashSlots.SHARDS;
            var _ = window.deployment
                    .admin()
                    .post(owner, "move", "{'shard':" + shard + ",'group':" + ownLeader.group() + "}");
            window.await("a shard in the follower's group", topology::servesAny);
            window.awaitEffects();
        }
        return window.nameServedBy(ownLeader, "own");
    }

    private void expectPromptly(WindowClient sender, String command, String violation) {
        expectWithin(PROMPT_TIME, sender, command, violation);
    }

    private void expectWithin(Duration limit, WindowClient sender, String command, String violation) {
        long start = window.now();
        Reply reply = sender.call(command);
        if (!reply.succeeded() || window.now() - start > limit.toNanos()) {
            throw new AssertionError(violation + ": " + command + " returns " + reply.text());
        }
    }

    /** Breaks the connection of a withheld write. Its sender cannot revoke the ticket until the result is run. */
    private Runnable loseWithoutRevocation(Interception write, SimulatedNode sender, SimulatedNode receiver) {
        Runnable repair = preventRevocation(sender, receiver);
        write.resetSender();
        return repair;
    }

    /** The sender can neither revoke a ticket nor connect, until the result is run. */
    private Runnable preventRevocation(SimulatedNode sender, SimulatedNode receiver) {
        Interception revocation =
                withhold(sender, receiver, Interception.containing(HeaderNames.MEMBER_HEARTBEAT.toString()));
        SimulatedNetwork.Handle refusal =
                window.inject(window.network.refuse(sender.host(), receiver.host(), port -> port == Ports.HTTP));
        return () -> {
            refusal.close();
            revocation.close();
        };
    }

    private Interception withhold(SimulatedNode receiver, Predicate<Object> payloads) {
        return withhold(follower, receiver, payloads);
    }

    private Interception withhold(SimulatedNode sender, SimulatedNode receiver, Predicate<Object> payloads) {
        return window.inject(window.network.withhold(sender.host(), receiver.host(), payloads));
    }

    /** Stores the scores of a set, multiplied by 10. A follower cannot tell the keys if an option is in base64. */
    private static String unionThroughLeader(String target, String source) {
        return "'command':'redis.call','payload':{'args':['ZUNIONSTORE','" + target + "','1','" + source
                + "','WEIGHTS',{'encoding':'base64','value_base64':'MTA='}]}";
    }
}
