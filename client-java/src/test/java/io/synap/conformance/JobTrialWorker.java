package io.synap.conformance;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.job.Job;
import io.synap.client.work.Worker;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** A worker of the job trial. The README of {@code clients/conformance} has its arguments and its output. */
public final class JobTrialWorker {
    private static final int CONCURRENCY = 5;
    private static final long HANDLER_MILLIS = 10;

    private JobTrialWorker() {}

    public static void main(String[] arguments) throws IOException {
        ClientOptions options = new ClientOptions();
        for (String url : arguments[2].split(",", -1)) {
            options = options.endpoint(url.replace("http://", ""));
        }
        System.out.println(System.nanoTime());
        try (SynapClient client = SynapClient.connect(options)) {
            Worker working = client.jobs()
                    .worker(arguments[0])
                    .concurrency(CONCURRENCY)
                    .lease(Duration.ofMillis(Long.parseLong(arguments[3])))
                    .handleWithResult(JobTrialWorker::work);
            Worker holding = client.jobs().worker(arguments[1]).handle(JobTrialWorker::hold);
            System.in.readAllBytes();
            working.close();
            holding.close();
        }
    }

    private static String work(Job<String> job) throws InterruptedException {
        long start = System.nanoTime();
        Thread.sleep(HANDLER_MILLIS);
        say("ran " + job.payload() + " " + start);
        return job.payload();
    }

    private static void hold(Job<String> job) throws InterruptedException {
        say("holding " + job.id());
        try {
            new CountDownLatch(1).await();
        } finally {
            if (job.isCancelled()) {
                say("told " + job.id());
            }
        }
    }

    private static void say(String words) {
        long now = System.nanoTime();
        System.out.println(words + " " + now);
    }
}
