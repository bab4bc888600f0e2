package io.synap.server.simulation.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * One reader on each member, which reads at the instant at which a write is acknowledged elsewhere. That is when a
 * lagging follower or a former leader is most likely to be stale. Confined to simulated threads.
 */
final class MemberReaders {
    /** A read with its check. */
    interface Read {
        void run(ClusterClient client) throws InterruptedException;
    }

    private final WorkloadContext context;
    private final List<BlockingQueue<Read>> mailboxes = new ArrayList<>();

    MemberReaders(WorkloadContext context) {
        this.context = context;
    }

    /** Starts the read on all members but one. A busy reader keeps only the latest read. */
    void readExceptOn(String excludedMember, Read read) {
        List<String> members = context.members();
        for (int i = 0; i < members.size(); i++) {
            if (i == mailboxes.size()) {
                startReader(i);
            }
            if (!members.get(i).equals(excludedMember)) {
                mailboxes.get(i).clear();
                mailboxes.get(i).add(read);
            }
        }
    }

    private void startReader(int memberIndex) {
        BlockingQueue<Read> mailbox = new ArrayBlockingQueue<>(1);
        mailboxes.add(mailbox);
        ClusterClient client =
                new ClusterClient(context, "reader").pinnedTo(memberIndex).retries(1);
        context.spawn(client.name, () -> {
            while (!context.isStopping()) {
                Read read = mailbox.poll(2, TimeUnit.SECONDS);
                if (read != null) {
                    read.run(client);
                }
            }
        });
    }
}
