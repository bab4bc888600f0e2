package io.synap.examples.jobs;

import io.synap.client.SynapClient;
import io.synap.client.codec.JsonCodec;
import io.synap.client.job.JobFailedException;
import io.synap.client.job.JobTypeSettings;
import io.synap.client.job.Jobs;
import io.synap.client.job.RunOptions;
import io.synap.client.queue.BlockingDeadLetters;
import io.synap.client.queue.DeadLetterFilter;
import io.synap.client.queue.RedriveOptions;
import io.synap.client.work.PermanentFailureException;
import io.synap.client.work.Worker;
import io.synap.client.work.WorkerListener;
import java.time.Duration;

/**
 * Sends mail in the background. Thread-safe.
 *
 * <p>The application starts a job for each mail and continues. Workers, in any number of processes, deliver at most 100
 * mails a second together. If that fails, it is tried again after 50 ms and 100 ms. After three failed attempts, or at once
 * if another attempt cannot succeed, the job becomes a dead letter, which can be sent again.
 */
public final class MailJobs {
    private static final String TYPE = "mail";
    /** Failures are expected here; mails that could not be delivered become dead letters. */
    private static final WorkerListener SILENT = new WorkerListener() {};

    private final Jobs<Mail, String> jobs;
    private final BlockingDeadLetters<String> letters;

    /** Creates the job type if it does not exist. */
    public MailJobs(SynapClient client) {
        this.jobs = client.jobs(JsonCodec.of(Mail.class));
        this.letters = client.queues().deadLetters().blocking();
        jobs.blocking()
                .declareType(
                        TYPE,
                        JobTypeSettings.none().backoff(Duration.ofMillis(50)).rateMax(100));
    }

    /**
     * Starts the job for a mail, and returns its id.
     *
     * @param key a mail with the same key is sent only once, even if this method is called again
     */
    public String send(String key, Mail mail) {
        // The recipients' domains take turns, so a newsletter to one of them does not delay the others.
        String domain = mail.to().substring(Math.max(0, mail.to().indexOf('@')));
        return jobs.blocking()
                .run(TYPE, mail, RunOptions.none().key(key).fairnessKey(domain))
                .id();
    }

    /** Delivers mails, eight at a time, until the worker is closed. */
    public Worker deliverTo(MailServer server) {
        return jobs.worker(TYPE).concurrency(8).listener(SILENT).handle(job -> {
            Mail mail = job.payload();
            if (!mail.to().contains("@")) {
                throw new PermanentFailureException("no address: " + mail.to());
            }
            server.deliver(mail);
        });
    }

    /** Waits until a mail's job has ended. Returns "delivered", or why it was not. */
    public String outcome(String id) {
        try {
            jobs.blocking().waitFor(id, Duration.ofSeconds(30));
            return "delivered";
        } catch (JobFailedException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** Tries again to send the mails that could not be delivered. */
    public void sendAgain() {
        letters.redrive(Jobs.queueOf(TYPE), DeadLetterFilter.all(), RedriveOptions.none());
    }
}
