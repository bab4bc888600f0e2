package io.synap.server.transport.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import java.util.List;

/** The calls that {@link CommandSamples} omits: those of the extensions. Confined to one thread. */
public final class LogCommandSamples {
    /** Every named command but the subscriptions, in an order in which all succeed. Ids, a receipt and a target replace the letters after $. */
    static final List<String> SCRIPT = """
        logs.ingest {'project':'$P','source':'app','lines':['one more',{'message':'another'}]}
        logs.get_project {'project':'$P'}
        logs.update_project {'project':'$P','name':'Shop','retention_ms':3600000}
        logs.list_projects {'id__eq':'$P','limit':5}
        logs.stats {'project':'$P'}
        logs.list_records {'project':'$P','limit':2}
        logs.list_all_records {'limit':1}
        logs.search {'project':'$P','q':'one OR another','limit':2}
        logs.histogram {'project':'$P','by':'source'}
        logs.top_values {'project':'$P','field':'level'}
        logs.index_status {'project':'$P'}
        logs.create_search {'project':'$P','id':'s','query':{'q':'one'}}
        logs.list_searches {'project':'$P'}
        logs.get_search {'project':'$P','id':'s'}
        logs.update_search {'project':'$P','id':'s','name':'One'}
        logs.run_search {'project':'$P','id':'s'}
        logs.delete_search {'project':'$P','id':'s'}
        logs.find_anomalies {'project':'$P','sensitivity':'high'}
        logs.find_correlations {'project':'$P'}
        logs.find_error_correlations {'project':'$P'}
        logs.multi_log {'project':'$P'}
        logs.bottlenecks {'project':'$P','limit':1}
        logs.start_analysis {'project':'$P','file':'$F','wait':true}
        logs.list_analyses {'project':'$P'}
        logs.get_analysis {'project':'$P','id':'$N'}
        logs.context {'project':'$P','analysis':'$N','tier':'minimal'}
        logs.create_ticket {'project':'$P','id':'t','title':'Sales','analysis':'$N','patterns':['$A']}
        logs.list_tickets {'project':'$P','status':'open'}
        logs.get_ticket {'project':'$P','id':'t'}
        logs.update_ticket {'project':'$P','id':'t','status':'resolved'}
        logs.delete_ticket {'project':'$P','id':'t'}
        logs.explain {'project':'$P','pattern_id':'$A'}
        logs.chat {'project':'$P','analysis':'$N','message':'What was sold?'}
        logs.analysis_metrics {'id':'$N'}
        logs.compare_analyses {'project':'$P','id':'$N','earlier':'$E'}
        logs.create_share {'project':'$P','analysis_id':'$N','max_views':2,'expires_in_ms':60000}
        logs.list_shares {'project':'$P','status':'active'}
        logs.revoke_share {'project':'$P','id':'$S'}
        logs.delete_analysis {'project':'$P','id':'$N'}
        logs.create_channel {'project':'$P','id':'c','type':'room','room':'alerts-$P'}
        logs.list_channels {'project':'$P'}
        logs.get_channel {'project':'$P','id':'c'}
        logs.update_channel {'project':'$P','id':'c','attempts_max':5}
        logs.test_channel {'project':'$P','id':'c'}
        logs.list_dead_notifications {'project':'$P','id':'c'}
        logs.redrive_notifications {'project':'$P','id':'c'}
        logs.purge_dead_notifications {'project':'$P','id':'c'}
        logs.create_alert_rule {'project':'$P','id':'r','type':'rate','threshold':10,'channels':['c']}
        logs.list_alert_rules {'project':'$P'}
        logs.get_alert_rule {'project':'$P','id':'r'}
        logs.update_alert_rule {'project':'$P','id':'r','cooldown_ms':600000}
        logs.try_alert_rule {'project':'$P','type':'absence','window_ms':60000}
        logs.list_alerts {'project':'$P'}
        logs.alert_history {'project':'$P'}
        logs.create_silence {'project':'$P','id':'s','matchers':{'rule':'r'},'duration_ms':60000}
        logs.list_silences {'project':'$P'}
        logs.delete_silence {'project':'$P','id':'s'}
        logs.delete_alert_rule {'project':'$P','id':'r'}
        logs.delete_channel {'project':'$P','id':'c'}
        logs.set_ai {'project':'$P','providers':['compatible']}
        logs.get_ai {'project':'$P'}
        logs.test_ai {'project':'$P'}
        logs.reset_ai {'project':'$P'}
        logs.list_breakers {}
        logs.reset_breakers {'provider':'compatible'}
        logs.clear_cache {}
        logs.list_files {'project':'$P'}
        logs.get_file {'project':'$P','id':'$F'}
        logs.list_patterns {'project':'$P'}
        logs.find_patterns {'project':'$P','question':'sales'}
        logs.get_pattern {'project':'$P','id':'$A'}
        logs.knowledge.create {'project':'$P','id':'k','title':'Sales','pattern_ids':['$A'],'solution':'Wait.'}
        logs.knowledge.update {'project':'$P','id':'k','expected_version':1,'tags':['shop']}
        logs.knowledge.get {'project':'$P','id':'k','version':1}
        logs.knowledge.list {'project':'$P','tag':'shop'}
        logs.knowledge.list_public {'limit':1}
        logs.knowledge.versions {'project':'$P','id':'k'}
        logs.knowledge.vote {'project':'$P','id':'k','helpful':true}
        logs.knowledge.suggest {'project':'$P','pattern_id':'$A'}
        logs.knowledge.undo_vote {'project':'$P','id':'k'}
        logs.knowledge.export {'project':'$P'}
        logs.knowledge.import {'project':'$P','entries':[{'id':'disk','title':'Disk full','cause':'Old files.'}]}
        logs.knowledge.delete {'project':'$P','id':'k'}
        logs.knowledge.restore {'project':'$P','id':'k','version':1}
        logs.set_rules {'project':'$P','rules':[{'id':'sale','category':'external','any':'sold'}]}
        logs.get_rules {'project':'$P'}
        logs.classify {'project':'$P','message':'sold 3 items','level':'error'}
        logs.correct_pattern {'project':'$P','id':'$A','category':'code','severity':'low'}
        logs.list_corrections {'project':'$P'}
        logs.undo_correction {'project':'$P','id':'$A'}
        logs.update_pattern {'project':'$P','id':'$A','name':'sales'}
        logs.split_pattern {'project':'$P','id':'$A','variable':1}
        logs.undo_split {'project':'$P','id':'$A'}
        logs.merge_patterns {'project':'$P','ids':['$A','$B']}
        logs.remine {'project':'$P'}
        logs.delete_file {'project':'$P','id':'$F'}
        logs.set_format {'project':'$P','name':'till','pattern':'till %{message}'}
        logs.list_formats {'project':'$P'}
        logs.get_format {'project':'$P','name':'till'}
        logs.preview_format {'project':'$P','sample':'till open'}
        logs.delete_format {'project':'$P','name':'till'}
        logs.create_source {'project':'$P','id':'s','type':'command','command':'hello'}
        logs.list_sources {'project':'$P'}
        logs.get_source {'project':'$P','id':'s'}
        logs.stop_source {'project':'$P','id':'s'}
        logs.start_source {'project':'$P','id':'s'}
        logs.delete_source {'project':'$P','id':'s','hard':true}
        monitor.list_requests {'project':'$P'}
        monitor.list_metrics {'project':'$P'}
        monitor.get_aggregate {'project':'$P','windowSize':'30m'}
        monitor.list_endpoints {'project':'$P'}
        monitor.list_countries {'project':'$P'}
        monitor.list_status {'project':'$P'}
        replay.configure {'project':'$P','target':'$T'}
        replay.get_settings {'project':'$P'}
        replay.list {'project':'$P'}
        replay.get {'id':'$C'}
        replay.send {'id':'$C','headers':{'accept':'*/*'}}
        replay.delete {'id':'$C'}
        jobs.report {'type':'$P','receipt':'$R','progress':50}
        jobs.create_type {'type':'$P-mail','handler':'worker'}
        jobs.update_type {'type':'$P-mail','attempts_max':5}
        jobs.get_type {'type':'$P-mail'}
        jobs.list {'type':'$P-mail'}
        jobs.run {'type':'$P-mail','key':'k','payload':{'to':'ada'},'correlation_id':'$P'}
        jobs.list_runs {'type':'$P-mail'}
        jobs.scan_runs {'type':'$P-mail','status':'waiting'}
        jobs.get_run {'id':'$P-mail:k'}
        jobs.cancel {'id':'$P-mail:k'}
        jobs.create_schedule {'id':'$P','type':'$P-mail','cron':'@yearly'}
        jobs.update_schedule {'id':'$P','jitter_ms':1000}
        jobs.get_schedule {'id':'$P'}
        jobs.list_schedules {'type':'$P-mail'}
        jobs.get_times {'schedule':'$P','count':2}
        jobs.pause_schedule {'id':'$P'}
        jobs.resume_schedule {'id':'$P'}
        jobs.run_schedule {'id':'$P'}
        trace.get {'correlation_id':'$P','project':'$P'}
        jobs.delete_schedule {'id':'$P'}
        jobs.delete_type {'type':'$P-mail'}
        jobs.delete_type {'type':'$P'}
        benchmark.start {'families':['pubsub'],'duration_ms':10}
        benchmark.cancel {'id':'latest'}
        benchmark.get {'id':'latest'}
        benchmark.list {}
        logs.delete_project {'project':'$P'}
        logs.restore_project {'project':'$P'}
        logs.delete_project {'project':'$P','hard':true}
        logs.create_project {'id':'$P'}
        """.lines().toList();

    private final LogServerFixture server;

    private LogCommandSamples(LogServerFixture server) {
        this.server = server;
    }

    /** Creates a project with the data that the calls need, and returns the calls for it. */
    public static List<String> prepare(LogServerFixture server) {
        return new LogCommandSamples(server).prepareProject();
    }

    private List<String> prepareProject() {
        String project = server.newProject();
        String path = "/api/v1/projects/" + project;
        String lines = "sold 1 items\nsold 2 items\nthe disk is full again\n";
        String file =
                server.post(path + "/files?wait=true", lines).ok().path("id").asText();
        JsonNode patterns =
                server.get(path + "/patterns?order_by=count&order=desc").ok();
        String earlier = analyse(path);
        String later = analyse(path);
        String share = server.post(path + "/share", "{\"analysis_id\":\"" + later + "\"}")
                .ok()
                .path("id")
                .asText();
        String snapshot = capture(project);
        String receipt = receiveJob(project);
        return SCRIPT.stream()
                .map(line -> line.replace("$P", project)
                        .replace("$C", snapshot)
                        .replace("$R", receipt)
                        .replace("$T", "http://127.0.0.1:" + server.port())
                        .replace("$F", file)
                        .replace("$E", earlier)
                        .replace("$N", later)
                        .replace("$S", share)
                        .replace("$A", patterns.at("/data/0/id").asText())
                        .replace("$B", patterns.at("/data/1/id").asText()))
                .toList();
    }

    private String capture(String project) {
        String request = "[{\"method\":\"GET\",\"path\":\"/health\",\"status\":200,\"duration_ms\":1,\"capture\":{}}]";
        var _ = server.post("/api/v1/projects/" + project + "/requests", request)
                .ok();
        return server.get("/api/v1/replay?project=" + project)
                .ok()
                .at("/data/0/id")
                .asText();
    }

    private String receiveJob(String type) {
        var _ = server.post("/api/v1/jobs", "{\"type\":\"" + type + "\",\"handler\":\"worker\"}")
                .ok();
        var _ = server.post("/api/v1/jobs/" + type + "/run", "{}").ok();
        return server.post("/api/v1/queues/%7Blogs%7D:jobs:" + type + "/receive", "{}")
                .ok()
                .findValue("receipt")
                .asText();
    }

    private String analyse(String project) {
        return server.post(project + "/analyses", "{\"wait\":true,\"refresh\":true}")
                .ok()
                .path("id")
                .asText();
    }
}
