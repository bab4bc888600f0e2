package io.synap.engine.assignment;

import io.synap.protocol.oplog.TopicOperation.Strategy;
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
    /** Marks an unassigned partition. */
    public static final int NO_OWNER = -1;

    private PartitionAssignor() {}

    /**
     * Returns the owner of each partition.
     *
     * @param members the number of members; if it is 0, no partition has an owner
     * @param previousOwners the previous owner of each partition, in the current numbering; {@link #NO_OWNER} if it had
     *     none or the owner has left
     */
    public static int[] assign(Strategy strategy, int members, int[] previousOwners) {
        if (members == 0) {
            return unassigned(previousOwners.length);
        }
        return switch (strategy) {
            case ROUND_ROBIN -> roundRobin(previousOwners.length, members);
            case RANGE -> range(previousOwners.length, members);
            case STICKY -> sticky(members, previousOwners);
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
            int end = partition + quota(partitions, members, member);
            Arrays.fill(owners, partition, end, member);
            partition = end;
        }
        return owners;
    }

    /**
     * Each member keeps its partitions up to its quota; the remaining ones fill up the other members. Members with more
     * partitions get the larger quotas, so that no other balanced assignment would move fewer partitions.
     */
    private static int[] sticky(int members, int[] previousOwners) {
        int[] previousCounts = new int[members];
        for (int owner : previousOwners) {
            if (owner != NO_OWNER) {
                previousCounts[owner]++;
            }
        }
        int[] remainingQuota = new int[members];
        int[] membersByCount = IntStream.range(0, members)
                .boxed()
                .sorted(Comparator.comparingInt(member -> -previousCounts[member]))
                .mapToInt(Integer::intValue)
                .toArray();
        for (int rank = 0; rank < members; rank++) {
            remainingQuota[membersByCount[rank]] = quota(previousOwners.length, members, rank);
        }
        int[] owners = unassigned(previousOwners.length);
        for (int partition = 0; partition < previousOwners.length; partition++) {
            int owner = previousOwners[partition];
            if (owner != NO_OWNER && remainingQuota[owner] > 0) {
                remainingQuota[owner]--;
                owners[partition] = owner;
            }
        }
        int nextMember = 0;
        for (int partition = 0; partition < previousOwners.length; partition++) {
            if (owners[partition] == NO_OWNER) {
                while (remainingQuota[nextMember] == 0) {
                    nextMember++;
                }
                remainingQuota[nextMember]--;
                owners[partition] = nextMember;
            }
        }
        return owners;
    }

    /** The number of partitions of the member with this rank; the first members get the remainder of the division. */
    private static int quota(int partitions, int members, int rank) {
        return partitions / members + (rank < partitions % members ? 1 : 0);
    }

    private static int[] unassigned(int partitions) {
        int[] owners = new int[partitions];
        Arrays.fill(owners, NO_OWNER);
        return owners;
    }
}
