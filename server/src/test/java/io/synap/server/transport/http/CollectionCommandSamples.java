package io.synap.server.transport.http;

import java.util.List;

/** At least one call of every named command of collections, scripts and transactions, with its result. Stateless. */
final class CollectionCommandSamples {
    private static final String HASHES = """
        hash.set {'key':'h','field':'a','value':'1'} -> {'created':true,'success':true,'key':'h','field':'a'}
        hash.set {'key':'h','field':'a','value':2} -> {'created':false,'success':true,'key':'h','field':'a'}
        hash.set {'key':'h','field':'a'} -> INVALID_ARGUMENT
        hash.setnx {'key':'h','field':'b','value':{'x':[1]}} -> {'created':true,'key':'h','field':'b'}
        hash.get {'key':'h','field':'b'} -> {'found':true,'value':'{\\'x\\':[1]}'}
        hash.get {'key':'h','field':'no'} -> {'found':false,'value':null}
        hash.mset {'key':'h','fields':{'b':'x','c':'y'}} -> {'added':1,'success':true,'key':'h'}
        hash.mset {'key':'h','fields':[{'field':'d','value':'z'}]} -> {'added':1,'success':true,'key':'h'}
        hash.mget {'key':'h','fields':['b','no','b']} -> {'values':{'b':'x','no':null}}
        hash.del {'key':'h','field':'c'} -> {'deleted':1,'key':'h'}
        hash.del {'key':'h','fields':['b','d','no']} -> {'deleted':2,'key':'h'}
        hash.incrby {'key':'h','field':'a','increment':'9007199254740991'} -> {'value':9007199254740993,'value_text':'9007199254740993'}
        hash.incrby {'key':'h','field':'a','increment':9223372036854775807} -> OVERFLOW
        hash.incrby {'key':'h','field':'a','increment':-9007199254740990} -> {'value':3}
        hash.incrbyfloat {'key':'h','field':'a','increment':0.5} -> {'value':3.5}
        hash.getall {'key':'h'} -> {'fields':{'a':'3.5'},'count':1}
        hash.keys {'key':'h'} -> {'keys':['a'],'fields':['a'],'count':1}
        hash.vals {'key':'h'} -> {'values':['3.5'],'count':1}
        hash.values {'key':'no'} -> {'values':[],'count':0}
        hash.exists {'key':'h','field':'a'} -> {'exists':true}
        hash.len {'key':'h'} -> {'length':1}
        hash.randfield {'key':'h'} -> {'data':[{'field':'a','value':'3.5'}]}
        hash.scan {'key':'h','pattern':'a*'} -> {'data':[{'field':'a','value':'3.5'}],'metadata':{'limit':100,'cursor':null}}
        hash.expire {'key':'h','fields':['a','no'],'ttl':600} -> {'results':[1,-2]}
        hash.pexpire {'key':'h','fields':['a'],'ttl_ms':900000,'gt':true} -> {'results':[1]}
        hash.expireat {'key':'h','fields':['a'],'expire_at':4102444700,'xx':true} -> {'results':[1]}
        hash.pexpireat {'key':'h','fields':['a'],'expire_at_ms':4102444800000} -> {'results':[1]}
        hash.persist {'key':'h','fields':['a']} -> {'results':[1]}
        hash.ttl {'key':'h','fields':['a','no']} -> {'results':[-1,-2]}
        hash.pttl {'key':'h','fields':['a']} -> {'results':[-1]}
        hash.stats {} -> 'total_hashes':1,'total_fields':1,
        """;

    private static final String LISTS = """
        list.lpushx {'key':'li','values':['x']} -> {'length':0,'key':'li'}
        list.rpush {'key':'li','values':['b','c',4]} -> {'length':3,'key':'li'}
        list.lpush {'key':'li','values':['a']} -> {'length':4,'key':'li'}
        list.lpush {'key':'li','values':[]} -> INVALID_ARGUMENT
        list.lpush {'key':'h','values':['a']} -> WRONG_TYPE
        list.rpushx {'key':'li','values':['e','f']} -> {'length':6,'key':'li'}
        list.range {'key':'li'} -> {'values':['a','b','c','4','e','f'],'key':'li'}
        list.lrange {'key':'li','start':1,'stop':2} -> {'values':['b','c'],'key':'li'}
        list.set {'key':'li','index':3,'value':'d'} -> {'success':true,'key':'li','index':3}
        list.lset {'key':'li','index':-1,'value':'f'} -> {'success':true,'key':'li','index':-1}
        list.lset {'key':'no','index':0,'value':'d'} -> KEY_NOT_FOUND
        list.index {'key':'li','index':3} -> {'value':'d','key':'li','index':3}
        list.lindex {'key':'li','index':9} -> {'value':null,'key':'li','index':9}
        list.insert {'key':'li','position':'after','pivot':'a','value':'x'} -> {'length':7,'key':'li'}
        list.linsert {'key':'li','before':true,'pivot':'a','value':'x'} -> {'length':8,'key':'li'}
        list.pos {'key':'li','element':'x','rank':2} -> {'position':2,'key':'li'}
        list.lpos {'key':'li','value':'no'} -> {'position':null,'key':'li'}
        list.rem {'key':'li','count':1,'value':'x'} -> {'removed':1,'key':'li'}
        list.lrem {'key':'li','value':'x'} -> {'removed':1,'key':'li'}
        list.lpop {'key':'li'} -> {'values':['a'],'key':'li'}
        list.rpop {'key':'li','count':2} -> {'values':['f','e'],'key':'li'}
        list.rpop {'key':'no'} -> {'values':[],'key':'no'}
        list.rpop {'key':'li','count':10001} -> INVALID_ARGUMENT
        list.rpoplpush {'source':'li','destination':'l2'} -> {'value':'d','source':'li','destination':'l2'}
        list.move {'source':'li','destination':'l2'} -> {'value':'b'}
        list.bmove {'source':'li','destination':'l2','to':'left','wait_ms':5000} -> {'value':'c'}
        list.blpop {'keys':['li','l2'],'wait_ms':5000} -> {'found':true,'key':'l2','value':'c'}
        list.brpop {'keys':['li'],'wait_ms':1} -> {'found':false,'key':null,'value':null}
        list.lpushx {'key':'l2','values':['x','y']} -> {'length':4,'key':'l2'}
        list.brpop {'keys':['l2']} -> {'found':true,'key':'l2','value':'b'}
        list.trim {'key':'l2','start':1} -> {'success':true,'key':'l2'}
        list.ltrim {'key':'l2','stop':0} -> {'success':true,'key':'l2'}
        list.len {'key':'l2'} -> {'length':1,'key':'l2'}
        list.llen {'key':'li'} -> {'length':0,'key':'li'}
        list.stats {} -> 'total_lists':1,'total_elements':1,
        """;

    private static final String SETS = """
        set.add {'key':'s1','members':['a','b','c']} -> {'added':3,'key':'s1'}
        set.rem {'key':'s1','members':['c','no']} -> {'removed':1,'key':'s1'}
        set.move {'source':'s1','destination':'s2','member':'b'} -> {'moved':true,'source':'s1','destination':'s2'}
        set.ismember {'key':'s2','member':'b'} -> {'is_member':true,'key':'s2'}
        set.mismember {'key':'s1','members':['a','b']} -> {'results':[true,false]}
        set.members {'key':'s1'} -> {'members':['a'],'key':'s1'}
        set.randmember {'key':'s1','count':-2} -> {'members':['a','a'],'key':'s1'}
        set.scan {'key':'s1','limit':5} -> {'data':['a'],'metadata':{'limit':5,'cursor':null}}
        set.unionstore {'destination':'s3','keys':['s1','s2']} -> {'cardinality':2,'destination':'s3'}
        set.card {'key':'s3'} -> {'size':2,'cardinality':2,'count':2,'key':'s3'}
        set.inter {'keys':['s1','s3']} -> {'members':['a']}
        set.diff {'keys':['s3','s1']} -> {'members':['b']}
        set.union {'keys':['s1','no']} -> {'members':['a']}
        set.diffstore {'destination':'s3','keys':['s3','s2']} -> {'cardinality':1,'destination':'s3'}
        set.interstore {'destination':'s3','keys':['s1','s2']} -> {'cardinality':0,'destination':'s3'}
        set.pop {'key':'s2'} -> {'members':['b'],'key':'s2'}
        set.size {'key':'s2'} -> {'size':0,'cardinality':0,'count':0,'key':'s2'}
        set.stats {} -> 'total_sets':1,'total_members':1,
        """;

    private static final String SORTED_SETS = """
        sortedset.zadd {'key':'z','member':'a','score':1.5} -> {'added':1,'key':'z'}
        sortedset.zadd {'key':'z','members':[{'member':'b','score':2.5},{'member':'top','score':'inf'}]} -> {'added':2,'key':'z'}
        sortedset.zadd {'key':'z','members':['a','c'],'scores':[0,3.5],'nx':true} -> {'added':1,'key':'z'}
        sortedset.zadd {'key':'z','member':'1','score':'XX'} -> INVALID_ARGUMENT
        sortedset.zincrby {'key':'z','member':'c','increment':1} -> {'score':4.5,'key':'z'}
        sortedset.zscore {'key':'z','member':'top'} -> {'score':'inf','key':'z','member':'top'}
        sortedset.zmscore {'key':'z','members':['a','no']} -> {'scores':[1.5,null],'key':'z'}
        sortedset.zrank {'key':'z','member':'b'} -> {'rank':1,'key':'z','member':'b'}
        sortedset.zrevrank {'key':'z','member':'no'} -> {'rank':null,'key':'z','member':'no'}
        sortedset.zcard {'key':'z'} -> {'count':4,'key':'z'}
        sortedset.zcount {'key':'z','min':'(1.5'} -> {'count':3,'key':'z'}
        sortedset.zrange {'key':'z','stop':1} -> {'members':[{'member':'a','score':1.5},{'member':'b','score':2.5}],'key':'z'}
        sortedset.zrevrange {'key':'z','stop':0} -> {'members':[{'member':'top','score':'inf'}],'key':'z'}
        sortedset.zrangebyscore {'key':'z','max':5,'offset':2} -> {'members':[{'member':'c','score':4.5}],'key':'z'}
        sortedset.zrevrangebyscore {'key':'z','max':3,'count':1} -> {'members':[{'member':'b','score':2.5}],'key':'z'}
        sortedset.zrangebylex {'key':'z','min':'[b','max':'(top'} -> {'members':['b','c'],'key':'z'}
        sortedset.zscan {'key':'z','pattern':'t*'} -> {'data':[{'member':'top','score':'inf'}],'metadata':{'limit':100,'cursor':null}}
        sortedset.zunionstore {'destination':'z2','keys':['z','z'],'weights':[1,3],'aggregate':'MAX'} -> {'count':4,'destination':'z2'}
        sortedset.zpopmin {'key':'z2'} -> {'members':[{'member':'a','score':4.5}],'count':1,'key':'z2'}
        sortedset.zpopmax {'key':'z2'} -> {'members':[{'member':'top','score':'inf'}],'count':1,'key':'z2'}
        sortedset.zinterstore {'destination':'z3','keys':['z','z2']} -> {'count':2,'destination':'z3'}
        sortedset.zdiffstore {'destination':'z3','keys':['z','z2']} -> {'count':2,'destination':'z3'}
        sortedset.bzpopmin {'keys':['no','z2'],'wait_ms':5000} -> {'found':true,'key':'z2','member':'b','score':7.5}
        sortedset.bzpopmax {'keys':['z2']} -> {'found':true,'key':'z2','member':'c','score':13.5}
        sortedset.zrem {'key':'z3','members':['a','top']} -> {'removed':2,'key':'z3'}
        sortedset.zremrangebyrank {'key':'z','start':0,'stop':0} -> {'removed':1,'key':'z'}
        sortedset.zremrangebyscore {'key':'z','min':4} -> {'removed':2,'key':'z'}
        sortedset.zrandmember {'key':'z'} -> {'members':[{'member':'b','score':2.5}],'key':'z'}
        sortedset.stats {} -> 'total_keys':1,'total_members':1,'avg_members_per_key':1
        """;

    private static final String BITS = """
        hyperloglog.pfadd {'key':'u1','elements':['a',[97],[98]]} -> {'added':1,'key':'u1'}
        hyperloglog.pfadd {'key':'u2','elements':['c'],'ttl_secs':600} -> {'added':1,'key':'u2'}
        kv.persist {'key':'u2'} -> {'result':true}
        hyperloglog.pfcount {'key':'u1'} -> {'count':2,'key':'u1'}
        hyperloglog.pfmerge {'destination':'u2','sources':['u1']} -> {'count':3,'destination':'u2'}
        bitmap.setbit {'key':'b1','offset':9,'value':1} -> {'old_value':0,'key':'b1','offset':9}
        bitmap.getbit {'key':'b1','offset':9} -> {'value':1,'key':'b1','offset':9}
        bitmap.bitpos {'key':'b1','value':1} -> {'position':9,'key':'b1'}
        bitmap.bitpos {'key':'b1','value':1,'end':8,'unit':'bit'} -> {'position':null,'key':'b1'}
        bitmap.bitop {'operation':'NOT','destination':'b2','source_keys':['b1']} -> {'length':2,'destination':'b2'}
        bitmap.bitcount {'key':'b2'} -> {'count':15,'key':'b2'}
        bitmap.bitcount {'key':'b2','start':1,'unit':'byte'} -> {'count':7,'key':'b2'}
        bitmap.bitcount {'key':'b2','start':1,'end':9} -> {'count':8,'key':'b2'}
        bitmap.bitpos {'key':'b1','value':1,'start':6} -> {'position':9,'key':'b1'}
        bitmap.bitfield {'key':'b2','operations':[{'operation':'GET','offset':0,'width':8,'signed':true},\
        {'operation':'INCRBY','offset':0,'width':8,'increment':1,'overflow':'FAIL'},\
        {'operation':'INCRBY','offset':0,'width':8,'increment':3},{'operation':'SET','offset':0,'width':4,'value':1}]} \
        -> {'results':[-1,null,2,0],'key':'b2'}
        hyperloglog.stats {} -> 'total_hlls':2,'total_cardinality':5,
        bitmap.stats {} -> 'total_bitmaps':4,
        """;

    private static final String GEO = """
        geospatial.geoadd {'key':'g1','locations':[{'member':'Paris','lon':2.35,'lat':48.86},\
        {'member':'Lyon','lon':4.84,'lat':45.76}]} -> {'added':2,'key':'g1'}
        geospatial.geoadd {'key':'g1','locations':[{'member':'Pole','lon':0,'lat':90}]} -> INVALID_ARGUMENT
        geospatial.geopos {'key':'g1','members':['no','Paris']} -> {'coordinates':[null,{'lon':2.3
        geospatial.geohash {'key':'g1','members':['no','Paris']} -> {'geohashes':[null,'u09tv
        geospatial.geodist {'key':'g1','member1':'Paris','member2':'Lyon','unit':'km'} -> {'distance':392.
        geospatial.georadius {'key':'g1','center_lon':4.8,'center_lat':45.7,'radius':20,'unit':'km'} -> {'results':[{'member':'Lyon','distance':7.
        geospatial.georadiusbymember {'key':'g1','member':'Lyon','radius':500000,'sort':'DESC'} -> {'results':[{'member':'Paris','distance':392
        geospatial.georadiusbymember {'key':'g1','member':'Lyon','radius':1,'sort':'STORE'} -> INVALID_ARGUMENT
        geospatial.geosearch {'key':'g1','from_lonlat':[2,49],'by_box':[100,100,'km'],'count':1} -> {'results':[{'member':'Paris',
        geospatial.stats {} -> 'total_keys':2,'total_locations':3,
        """;

    private static final String SCRIPTS = """
        script.eval {'script':'return {redis.call([[incrby]],KEYS[1],ARGV[1]),ARGV[1]}','keys':['c1'],'args':[5]} -> {'result':[5,'5'],'sha1':'94d6f594522bacd6e5c7ffd44042611f8f4053ed'}
        script.eval {'script':'return (','keys':['c1']} -> INVALID_ARGUMENT
        script.eval_ro {'script':'return redis.call([[get]],KEYS[1])','keys':['c1']} -> {'result':'5','sha1':'
        script.load {'script':'return 1'} -> {'sha1':'e0e1f9fabfc9d4800c877a703b823ac0578ff8db'}
        script.evalsha {'sha1':'94d6f594522bacd6e5c7ffd44042611f8f4053ed','keys':['c1'],'args':[2]} -> {'result':[7,'2'],'sha1':'94d6f594522bacd6e5c7ffd44042611f8f4053ed'}
        script.exists {'hashes':['e0e1f9fabfc9d4800c877a703b823ac0578ff8db','no']} -> {'exists':[true,false]}
        redis.call_ro {'args':['FCALL','add',1,'c1']} -> NOT_SUPPORTED
        script.kill {} -> {'terminated':false}
        script.flush {} -> {'cleared':
        script.evalsha {'sha1':'e0e1f9fabfc9d4800c877a703b823ac0578ff8db','keys':['c1']} -> SCRIPT_NOT_FOUND
        """;

    private static final String TRANSACTIONS = """
        redis.call {'args':['rpush','r1','a',2]} -> {'result':2}
        redis.call {'args':['LMPOP',1,'r1','LEFT']} -> {'result':['r1',['a']]}
        redis.call_ro {'args':['HGETALL','h']} -> {'result':{'a':'3.5'}}
        redis.call {'args':['KEYS','r?']} -> {'result':['r1']}
        redis.call {'args':['BLPOP','no',0]} -> {'result':null}
        redis.call {'args':['LPUSH','r1']} -> WRONG_ARITY
        redis.call_ro {'args':['DEL','r1']} -> NOT_SUPPORTED
        redis.call {'args':['SUBSCRIBE','news']} -> NOT_SUPPORTED
        redis.call {'args':['SELECT',1]} -> NOT_SUPPORTED
        redis.call {'args':[]} -> UNKNOWN_COMMAND
        transaction.run {'commands':[{'command':'kv.set','payload':{'key':'t1','value':'a'}},\
        {'command':'hash.len','payload':{'key':'t1'}}]} -> WRONG_TYPE
        transaction.run {'watch':{'t1':0},'commands':[{'command':'kv.mset','payload':{'pairs':{'t1':'a','t2':'b'}}},\
        {'command':'redis.call','payload':{'args':['APPEND','t2','c']}},\
        {'command':'list.lpop','payload':{'key':'r1'}}]} -> {'success':true,'results':[{'success':true},\
        {'result':2},{'values':['2'],'key':'r1'}]}
        transaction.run {'watch':{'t1':0},'commands':[{'command':'kv.del','payload':{'key':'t1'}}]} -> {'success':false,'aborted':true,
        transaction.run {'commands':[{'command':'kv.del','payload':{'key':'t1'}},{'command':'hash.set','payload':{}}]} -> INVALID_ARGUMENT
        transaction.run {'commands':[{'command':'kv.del','payload':{'key':'t1'}},{'command':'kv.flushall'}]} -> NOT_SUPPORTED
        kv.mget {'keys':['t1','t2']} -> {'values':['a','bc']}
        transaction.watch {'keys':['t3'],'client_id':'c'} -> {'success':true,'message':'Keys watched','versions':{'t3':0}}
        transaction.unwatch {'client_id':'c'} -> {'success':true,'message':'Keys unwatched'}
        transaction.multi {'client_id':'c'} -> {'success':true,'message':'Transaction started'}
        kv.del {'key':'t1','client_id':'c'} -> {'success':true,'queued':true}
        kv.get {'key':'t1','client_id':'c'} -> 'a'
        transaction.exec {'client_id':'c'} -> {'success':true,'results':[{'deleted':true,'key':'t1'}]}
        transaction.discard {'client_id':'d'} -> INVALID_ARGUMENT
        transaction.multi {'client_id':'d'} -> {'success':true,'message':'Transaction started'}
        transaction.discard {'client_id':'d'} -> {'success':true,'message':'Transaction discarded'}
        """;

    /**
     * One call.
     *
     * @param request the name of the command, and its payload with ' for "
     * @param result a part of the result, or the code of the error
     */
    record Line(String request, String result) {
        String command() {
            return request.substring(0, request.indexOf(' '));
        }
    }

    private CollectionCommandSamples() {}

    static List<Line> lines() {
        return (HASHES + LISTS + SETS + SORTED_SETS + BITS + GEO + SCRIPTS + TRANSACTIONS)
                .lines()
                .map(line -> line.split(" -> ", 2))
                .map(parts -> new Line(parts[0], parts[1]))
                .toList();
    }
}
