/** Commands that a session executes once, however often they are sent. */
export const NUMBERED = new RegExp(
  '^(kv\\.(set|setnx|p?setex|getset|getdel|mset|msetnx|append|setrange|(incr|decr)(by)?|incrbyfloat|m?del|unlink' +
    '|p?expire(at)?|persist)|limit\\.take|(queue|stream)\\.(m?publish|ack|nack|reject|extend)|group\\.commit' +
    '|hash\\.(del|p?expire(at)?|incrby(float)?|m?set|setnx|persist)|set\\.(add|move|pop|rem|\\w+store)' +
    '|list\\.(b?[lr]pop|b?move|[lr]pushx?|rpoplpush|l?(insert|rem|set|trim))|bitmap\\.(bitfield|bitop|setbit)' +
    '|sortedset\\.(b?zpop(max|min)|zadd|zincrby|zrem\\w*|\\w+store)|geospatial\\.geoadd|hyperloglog\\.pf(add|merge)' +
    '|redis\\.call|script\\.eval(sha)?|topic\\.publish|jobs\\.(run|report|cancel)|transaction\\.run)$',
);

/** Commands that change nothing. */
export const READS = new RegExp(
  '^(info|auth\\.me|changes\\.read|config\\.show|memory\\.usage|cluster\\.(status|groups)' +
    '|(logs|monitor|replay|jobs|trace)\\.(get|list)_\\w+|jobs\\.scan_runs' +
    '|\\w+\\.(list|stats|info|m?get|exists)|key\\.(type|randomkey)' +
    '|kv\\.(dbsize|getrange|keys|scan|strlen|substr|p?ttl|p?expiretime)|pubsub\\.topics|(stream|topic)\\.consume' +
    '|queue\\.(dead|deadget|len|messages|peek|redrivestate)|group\\.(assignment|offsets?)' +
    '|stream\\.(correlated|dead|deadget|descendants|groups?|pending|read|redrive_state|rooms)' +
    '|hash\\.(getall|keys|len|p?ttl|randfield|scan|vals|values)|list\\.l?(index|len|pos|range)' +
    '|set\\.(card|diff|inter|m?ismember|members|randmember|scan|size|union)|bitmap\\.(bitcount|bitpos|getbit)' +
    '|sortedset\\.z(card|count|m?score|randmember|(rev)?(rank|range(by\\w+)?)|scan)|hyperloglog\\.pfcount' +
    '|geospatial\\.geo(dist|hash|pos|radius(bymember)?|search)|redis\\.call_ro|script\\.eval_ro)$',
);

/** Writes that leave the same state when they are repeated. */
export const IDEMPOTENT =
  /^(queue\.(create|pause|resume|redrivestop)|stream\.(get_or_create|group_create|redrive_stop)|group\.(heartbeat|join))$/;
