package io.synap.replication.raft;

import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardDigestRange;
import io.synap.replication.raft.SimulatedMember.Awaited;
import io.synap.replication.replica.RandomWorkload;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Three members, their clients, and a model of Raft, in one thread. Leaders step down, entries are refused, lost, late,
 * misnumbered, or kept by the next leader, and members crash. The seed decides everything, so a run can be repeated
 * exactly.
 *
 * <p>It checks all the time that members that have committed the same operations have the same content, and that what a
 * client was shown was committed and is never missing in what a later client is shown.
 */
final class RaftSimulation implements AutoCloseable {
    private static final int STEPS = 2_000;
    private static final int CALM_STEPS_MAX = 20_000;
    private static final int EVENTS_MAX = 80;
    private static final int MEMBERS = 3;

    /** A state of a shard. */
    private record ShardVersion(int shard, long sequence) {}

    /** A state that only the leader of a term has, until it is committed. */
    private record Executed(long term, ShardVersion moment) {}

    private final Random random;
    private final RandomWorkload workload;
    private final List<SimulatedMember> members = new ArrayList<>();
    private final Map<ShardVersion, Long> committed = new HashMap<>();
    private final Map<Executed, Long> executed = new HashMap<>();
    private final long[] confirmed = new long[HashSlots.SHARDS];
    private final ArrayDeque<String> events = new ArrayDeque<>();
    private long millis = 1_700_000_000_000L;
    /** The shard of which a client was shown something last. */
    private int lastConfirmed;

    /** It reaches no other member, but its clients. */
    private @Nullable SimulatedMember cutOff;

    private boolean calm;
    int leaders;
    int shown;
    int compared;

    RaftSimulation(long seed) throws IOException {
        random = new Random(seed);
        workload = new RandomWorkload(random);
        for (String name : List.of("a", "b", "c")) {
            SimulatedMember member = new SimulatedMember(this, name, random);
            members.add(member);
            member.start();
        }
    }

    void note(String event) {
        events.add(event);
        if (events.size() > EVENTS_MAX) {
            events.remove();
        }
    }

    long now() {
        return millis;
    }

    void run() throws IOException {
        try {
            for (int i = 0; i < STEPS; i++) {
                step();
            }
            calm = true;
            cutOff = null;
            for (int i = 0; !isSettled(); i++) {
                if (i > CALM_STEPS_MAX) {
                    throw new AssertionError("the members do not agree in the end");
                }
                step();
            }
            checkEnd();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(e.getMessage() + "\n" + String.join("\n", events), e);
        }
    }

    private void step() throws IOException {
        millis += random.nextInt(20);
        SimulatedMember member = members.get(random.nextInt(MEMBERS));
        SimulatedMember other = members.get(random.nextInt(MEMBERS));
        if (!calm && random.nextInt(200) == 0) {
            cutOff = random.nextBoolean() ? null : other;
        }
        if (!member.isUp()) {
            if (calm || random.nextInt(5) == 0) {
                member.start();
            }
            return;
        }
        if (member.restartWanted && random.nextInt(5) == 0) {
            member.stop(0);
            member.start();
        }
        member.step();
        runRandomEvent(member, other);
        if (member.isUp()) {
            answer(member);
        }
    }

    private void runRandomEvent(SimulatedMember member, SimulatedMember other) throws IOException {
        switch (random.nextInt(calm ? 9 : 14)) {
            case 0, 1 -> {
                if (member.leads && other != member && other.isUp() && member != cutOff && other != cutOff) {
                    replicate(member, other);
                }
            }
            case 2, 3, 4, 5 -> {
                if (member.applied < member.entries.commitIndex()) {
                    member.apply();
                }
            }
            case 6, 7 -> {
                var _ = member.log().proposeNextEntry();
            }
            case 8 -> {
                boolean needed = members.stream().noneMatch(each -> each.leads && each != cutOff);
                if (member != cutOff && (needed ? random.nextInt(3) == 0 : !calm && random.nextInt(30) == 0)) {
                    elect(member);
                }
            }
            case 9, 10, 11 -> {
                for (SimulatedMember each : members) {
                    each.write(workload.next(millis));
                }
            }
            case 12 -> {
                for (SimulatedMember each : members) {
                    each.read(lastConfirmed);
                    // The engines have the seed 1.
                    each.check(
                            lastConfirmed,
                            new ShardDigestRange(random.nextInt(2), random.nextInt(3), random.nextInt(4)));
                }
            }
            default -> {
                if (random.nextInt(40) == 0) {
                    member.stop(random.nextInt(3));
                }
            }
        }
    }

    // --- Raft ---

    /** A candidate becomes the leader if a majority does not have more than it. */
    private void elect(SimulatedMember candidate) {
        long term = members.stream().mapToLong(each -> each.term).max().orElse(0) + 1;
        List<SimulatedMember> voters = members.stream()
                .filter(each -> each.isUp() && each != cutOff && (each == candidate || random.nextInt(3) > 0))
                .filter(each -> each.entries.allowsVoteFor(candidate.entries.lastTerm(), candidate.entries.lastIndex()))
                .toList();
        if (voters.size() <= MEMBERS / 2) {
            return;
        }
        for (SimulatedMember each : voters) {
            learn(each, term);
        }
        note(candidate.name + " leads in term " + term);
        leaders++;
        candidate.leads = true;
        candidate.entries.append(term, new byte[0]);
    }

    /** A member hears of a term. A leader of an earlier one steps down. */
    private static void learn(SimulatedMember member, long term) {
        if (term > member.term) {
            member.term = term;
            if (member.leads) {
                member.leads = false;
                member.steppedDown = member.serves != 0;
            }
        }
    }

    /** Gives a member the leader's entries, some of which may be missing yet. */
    private void replicate(SimulatedMember leader, SimulatedMember to) {
        if (to.term > leader.term) {
            learn(leader, to.term);
            return;
        }
        learn(to, leader.term);
        long same = leader.entries.lastIndex();
        while (!to.entries.matches(leader.entries.termAt(same), same)) {
            same--;
        }
        long end = same + random.nextInt(Math.toIntExact(leader.entries.lastIndex() - same + 1));
        var _ = to.entries.merge(same, leader.entries.slice(same, end));
        leader.entries.commitAsLeader(leader.term, end);
        to.entries.commitAsFollower(leader.entries.commitIndex(), end);
    }

    /** The leader's log takes an entry, or refuses it and says so later. */
    void propose(SimulatedMember member, byte[] content) {
        if (member.leads && (calm || random.nextInt(60) > 0)) {
            // Perhaps it leads again, in another term than that in which it has executed this.
            member.entries.append(member.term, content);
        } else {
            member.steppedDown = true;
        }
    }

    /** By how much an error of a leader's memory changes the sequence of an operation; mostly 0. */
    int errorOfSequence() {
        return random.nextInt(100) == 0 ? 1 - 2 * random.nextInt(2) : 0;
    }

    // --- Checks ---

    void executed(long term, int shard, long sequence, long digest) {
        executed.put(new Executed(term, new ShardVersion(shard, sequence)), digest);
    }

    void committed(int shard, long sequence, long digest) {
        Long before = committed.putIfAbsent(new ShardVersion(shard, sequence), digest);
        if (before != null && before != digest) {
            throw new AssertionError("shard " + shard + " differs after " + sequence);
        }
    }

    /** Up to which sequence of a shard clients were shown something. */
    long confirmed(int shard) {
        return confirmed[shard];
    }

    /** Answers the clients whose position is safe. */
    private void answer(SimulatedMember member) {
        for (Iterator<Awaited> all = member.waiting.iterator(); all.hasNext(); ) {
            Awaited each = all.next();
            if (each.position() > member.log().synced()) {
                continue;
            }
            all.remove();
            shown++;
            if (each.sequence() < each.confirmedBefore()) {
                throw new AssertionError(member.name + " shows an old state of shard " + each.shard());
            }
            Long digest = executed.get(new Executed(each.term(), new ShardVersion(each.shard(), each.sequence())));
            if (digest != null) {
                committed(each.shard(), each.sequence(), digest);
            }
            lastConfirmed = each.shard();
            confirmed[each.shard()] = Math.max(confirmed[each.shard()], each.sequence());
        }
    }

    private boolean isSettled() {
        long leading = members.stream().filter(each -> each.leads).count();
        return leading == 1
                && members.stream()
                        .allMatch(each -> each.isUp()
                                && !each.restartWanted
                                && each.waiting.isEmpty()
                                && each.entries.lastIndex()
                                        == members.getFirst().entries.lastIndex()
                                && each.applied == each.entries.lastIndex()
                                && each.term == members.getFirst().term);
    }

    private void checkEnd() {
        for (SimulatedMember each : members) {
            if (!each.different.isEmpty()) {
                throw new AssertionError(each.name + " has found differences that do not exist");
            }
            compared += each.compared;
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                long sequence = each.engine().sequence(shard);
                if (sequence != members.getFirst().engine().sequence(shard)
                        || each.engine().shard(shard).digest()
                                != members.getFirst().engine().shard(shard).digest()) {
                    throw new AssertionError(each.name + " differs in shard " + shard);
                }
                if (sequence < confirmed[shard]) {
                    throw new AssertionError("a confirmed write of shard " + shard + " is gone");
                }
            }
        }
    }

    /** After {@link #run}: lets the members compare all shards. */
    void compareAll() throws IOException {
        followers().forEach(each -> each.compared = 0);
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            for (SimulatedMember each : members) {
                each.check(shard, ShardDigestRange.ALL);
            }
        }
        for (int i = 0; followers().stream().anyMatch(each -> each.compared < HashSlots.SHARDS); i++) {
            if (i > CALM_STEPS_MAX) {
                throw new AssertionError("the members do not compare all shards");
            }
            step();
        }
    }

    /** The members that do not lead. */
    List<SimulatedMember> followers() {
        return members.stream().filter(each -> !each.leads).toList();
    }

    @Override
    public void close() throws IOException {
        for (SimulatedMember each : members) {
            if (each.isUp()) {
                each.stop(1);
            }
        }
    }
}
