package io.synap.server.extension.logs;

import com.fasterxml.jackson.databind.node.TextNode;

/**
 * The events of a streamed answer, in the form that the manual of each provider describes. An answer counts 20 tokens of input and
 * 7 of output. Stateless.
 */
final class AiStreamEventSamples {
    private AiStreamEventSamples() {}

    static String start(String type) {
        return switch (type) {
            case "anthropic" ->
                named(
                                "message_start",
                                "'message':{'id':'msg_1','type':'message','role':'assistant','content':[],"
                                        + "'model':'m','stop_reason':null,'usage':{'input_tokens':20,'output_tokens':1}}")
                        + named("content_block_start", "'index':0,'content_block':{'type':'text','text':''}")
                        + named("ping", "");
            case "gemini" -> candidate("'content':{'role':'model','parts':[{'text':'Let me see.','thought':true}]}", 0);
            case "openrouter" -> ": OPENROUTER PROCESSING\n\n" + chunk("{'role':'assistant','content':''}", "null");
            default -> chunk("{'role':'assistant','content':'','refusal':null}", "null");
        };
    }

    static String text(String type, String piece) {
        String event = switch (type) {
            case "anthropic" -> named("content_block_delta", "'index':0,'delta':{'type':'text_delta','text':TEXT}");
            case "gemini" -> candidate("'content':{'role':'model','parts':[{'text':TEXT}]}", 1);
            default -> chunk("{'content':TEXT}", "null");
        };
        return event.replace("TEXT", TextNode.valueOf(piece).toString());
    }

    /** @param isLong whether the limit of tokens has ended the answer */
    static String end(String type, boolean isLong) {
        return switch (type) {
            case "anthropic" ->
                named("content_block_stop", "'index':0")
                        + named(
                                "message_delta",
                                "'delta':{'stop_reason':'" + (isLong ? "max_tokens" : "end_turn")
                                        + "','stop_sequence':null},'usage':{'output_tokens':7}")
                        + named("message_stop", "");
            case "gemini" -> candidate("'finishReason':'" + (isLong ? "MAX_TOKENS" : "STOP") + "'", 4);
            default ->
                chunk("{}", isLong ? "'length'" : "'stop'")
                        + data(
                                "{'id':'chatcmpl-1','object':'chat.completion.chunk','created':1,'model':'m','choices':[],"
                                        + "'usage':{'prompt_tokens':20,'completion_tokens':7,'total_tokens':27}}")
                        + data("[DONE]");
        };
    }

    /** An error after the status 200. */
    static String error(String type) {
        return switch (type) {
            case "anthropic" -> named("error", "'error':{'type':'overloaded_error','message':'Overloaded'}");
            case "gemini" -> data("{'error':{'code':503,'message':'Overloaded','status':'UNAVAILABLE'}}");
            case "openrouter" ->
                data("{'id':'gen-1','error':{'code':'server_error','message':'Overloaded'},"
                                + "'choices':[{'index':0,'delta':{'content':''},'finish_reason':'error'}]}")
                        + data("[DONE]");
            default -> data("{'error':{'message':'Overloaded','type':'server_error','code':null}}") + data("[DONE]");
        };
    }

    static String chunk(String delta, String finish) {
        return data("{'id':'chatcmpl-1','object':'chat.completion.chunk','created':1,'model':'m','choices':[{'index':0,"
                + "'delta':" + delta + ",'finish_reason':" + finish + "}],'usage':null}");
    }

    /** Three further tokens are reasoning. */
    static String candidate(String fields, int tokens) {
        return data("{'candidates':[{" + fields + ",'index':0}],'usageMetadata':{'promptTokenCount':20,"
                        + "'candidatesTokenCount':" + tokens + ",'thoughtsTokenCount':3,'totalTokenCount':"
                        + (23 + tokens) + "},'modelVersion':'m'}")
                .replace("\n", "\r\n");
    }

    private static String named(String name, String fields) {
        return "event: " + name + "\n" + data("{'type':'" + name + "'" + (fields.isEmpty() ? "" : ",") + fields + "}");
    }

    /** @param json with single quotes */
    static String data(String json) {
        return "data: " + json.replace('\'', '"') + "\n\n";
    }
}
