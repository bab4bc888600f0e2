package io.synap.engine.assignment;

import io.synap.protocol.operation.TopicOperation.Strategy;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.IntStream;

/**
 * Assigns partitions to the members of a group. Thread-safe, no state: the same input always gives the same result.
 * Members are numbered from 0 in the caller's order.
 *
 * <p>Every strategy assigns each partition to one member, and the numbers of partitions of any two members differ by at
 * most one.
 */
public final class PartitionAssignor {
    /** The owner of a partition without an owner. */
    public static final int NO_OWNER = -1;

    private PartitionAssignor() {}

    /**
     * The owner of each partition.
     *
     * @param members the number of members; if it is 0, no partition has an owner
     * @param before the previous owner of each partition, in the current numbering; {@link #NO_OWNER} if it had none or
     * the owner has left
     */
    public static int[] assign(Strategy strategy, int members, int[] before) {
        if (members == 0) {
            return unassigned(before.length);
        }
        return switch (strategy) {
            case ROUND_ROBIN -> roundRobin(before.length, members);
            case RANGE -> range(before.length, members);
            case STICKY -> sticky(members, before);
        };
    }

    private static int[] roundRobin(int partitions, int members) {
        int[] owners = new int[partitions];
        for (int partition = 0; partition < partitions; partition++) {
            owners[partition] = partition % members;
        }
        return owners;
    }

    private static int[] range(int partitions, int members) {
        int[] owners = new int[partitions];
        int partition = 0;
        for (int member = 0; member < members; member++) {
            int end = partition + share(partitions, members, member);
            Arrays.fill(owners, partition, end, member);
            partition = end;
        }
        return owners;
    }

    /**
     * Each member keeps its partitions up to its quota; the remaining ones fill up the other members. Members with more
     * partitions get the larger quotas, so that no other balanced assignment would move fewer partitions.
     */
    private static int[] sticky(int members, int[] before) {
        int[] had = new int[members];
        for (int owner : before) {
            if (owner != NO_OWNER) {
                had[owner]++;
            }
        }
        int[] free = new int[members];
        int[] byHad = IntStream.range(0, members)
                .boxed()
                .sorted(Comparator.comparingInt(member -> -had[member]))
                .mapToInt(Integer::intValue)
                .toArray();
        for (int rank = 0; rank < members; rank++) {
            free[byHad[rank]] = share(before.length, members, rank);
        }
        int[] owners = unassigned(before.length);
        for (int partition = 0; partition < before.length; partition++) {
            int owner = before[partition];
            if (owner != NO_OWNER && free[owner] > 0) {
                free[owner]--;
                owners[partition] = owner;
            }
        }
        int next = 0;
        for (int partition = 0; partition < before.length; partition++) {
            if (owners[partition] == NO_OWNER) {
                while (free[next] == 0) {
                    next++;
                }
                free[next]--;
                owners[partition] = next;
            }
        }
        return owners;
    }

    /** The number of partitions of the member with this rank; the first members get the remainder of the division. */
    private static int share(int partitions, int members, int rank) {
        return partitions / members + (rank < partitions % members ? 1 : 0);
    }

    private static int[] unassigned(int partitions) {
        int[] owners = new int[partitions];
        Arrays.fill(owners, NO_OWNER);
        return owners;
    }
}
