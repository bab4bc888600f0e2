package io.synap.examples.jobs;

import static io.synap.examples.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.SynapClient;
import io.synap.client.job.JobType;
import io.synap.client.work.Worker;
import io.synap.examples.ExampleServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("ci")
final class MailJobsTest {
    @TempDir
    private Path folder;

    @Test
    void failedMailIsRetriedThenDeadLetteredAndCanBeRedriven() {
        List<Mail> delivered = new CopyOnWriteArrayList<>();
        AtomicInteger attempts = new AtomicInteger();
        AtomicBoolean repaired = new AtomicBoolean();
        MailServer moody = mail -> {
            if (attempts.incrementAndGet() == 1 || (mail.to().startsWith("eve") && !repaired.get())) {
                throw new IOException("busy");
            }
            delivered.add(mail);
        };
        try (ExampleServer server = ExampleServer.start(folder);
                SynapClient client = SynapClient.connect(server.endpoint())) {
            MailJobs jobs = new MailJobs(client);
            String ann = jobs.send("1", new Mail("ann@example.org", "Welcome"));
            assertThat(jobs.send("1", new Mail("ann@example.org", "Welcome"))).isEqualTo(ann);
            String eve = jobs.send("2", new Mail("eve@example.org", "Welcome"));
            String nowhere = jobs.send("3", new Mail("nowhere", "Welcome"));
            try (Worker worker = jobs.deliverTo(moody)) {
                assertThat(jobs.outcome(ann)).isEqualTo("delivered");
                assertThat(jobs.outcome(eve)).contains("is dead", "busy");
                assertThat(jobs.outcome(nowhere)).contains("is dead", "no address");

                repaired.set(true);
                jobs.sendAgain();
                await().until(() -> jobs.outcome(eve).equals("delivered")
                        && worker.figures().handled() == 2);
            }
            assertThat(delivered).extracting(Mail::to).containsExactly("ann@example.org", "eve@example.org");
        }
    }

    @Test
    void exampleProgramCanBeStartedTwiceAndSendsEachMailOnce() {
        try (ExampleServer server = ExampleServer.start(folder)) {
            JobsMain.main(new String[] {server.endpoint()});
            JobsMain.main(new String[] {server.endpoint()});
            try (SynapClient client = SynapClient.connect(server.endpoint())) {
                assertThat(client.jobs().blocking().getType("mail"))
                        .extracting(JobType::completed, JobType::deadLetters, JobType::waiting)
                        .containsExactly(2L, 1L, 0L);
            }
        }
    }
}
