package io.synap.examples.jobs;

import io.synap.client.SynapClient;
import io.synap.client.work.Worker;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Sends three mails through a mail server that sometimes fails: {@code JobsMain [host:port]}. */
public final class JobsMain {
    private JobsMain() {}

    public static void main(String[] arguments) {
        String endpoint = arguments.length > 0 ? arguments[0] : "127.0.0.1:15500";
        Set<Mail> triedBefore = ConcurrentHashMap.newKeySet();
        // It accepts each mail only at the second attempt.
        MailServer moody = mail -> {
            if (triedBefore.add(mail)) {
                System.out.println("not now: " + mail.to());
                throw new IOException("the server is busy");
            }
        };
        try (SynapClient client = SynapClient.connect(endpoint)) {
            MailJobs jobs = new MailJobs(client);
            Worker worker = jobs.deliverTo(moody);
            Map<String, String> ids = new LinkedHashMap<>();
            for (String to : List.of("ann@example.org", "bob@example.org", "nowhere")) {
                ids.put(to, jobs.send("welcome-" + (ids.size() + 1), new Mail(to, "Welcome")));
            }
            ids.forEach((to, id) -> System.out.println(to + ": " + jobs.outcome(id)));
            worker.close();
        }
    }
}
