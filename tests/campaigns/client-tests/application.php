<?php
// An application with phpredis that takes numbers until its standard input ends; tests/campaigns/redis_clients.py reads what it says.
//   php application.php phpredis plain|cluster|sentinel SEQUENCE HOST:PORT,...
// phpredis leaves it to the application to look again where the master is: web pages connect anew each time.
[, , $mode, $sequence, $addresses] = $argv;
$nodes = array_map(fn($address) => explode(':', $address), explode(',', $addresses));

function connect_to(string $host, string $port): Redis {
    $client = new Redis();
    $client->connect($host, (int)$port);
    return $client;
}

function connect_to_master(array $nodes): Redis {
    foreach ($nodes as [$host, $port]) {
        try {
            $master = (new RedisSentinel($host, (int)$port, 0.5))->getMasterAddrByName('pawl');
            if ($master) return connect_to(...$master);
        } catch (RedisException $error) {
            continue;
        }
    }
    throw new RedisException('no sentinel knows a master');
}

$connect = match ($mode) {
    'plain' => fn() => connect_to(...$nodes[0]),
    'cluster' => fn() => new RedisCluster(null, explode(',', $addresses)),
    'sentinel' => fn() => connect_to_master($nodes),
};
$client = $connect();

function attempt(string $what, callable $ask): void {
    global $client, $connect, $mode;
    $began = microtime(true) * 1000;
    try {
        $client ??= $connect();
        $numbers = $ask($client);
        $problem = $client->getLastError();
        $client->clearLastError();
        $said = $problem ? "! $problem" : implode(' ', $numbers);
    } catch (RedisException | RedisClusterException $error) {
        $said = '! ' . strtr($error->getMessage(), "\n", ' ');
        if ($mode !== 'plain') $client = null;
    }
    printf("%s %f %f %s\n", $what, $began, microtime(true) * 1000, $said);
}

function take_in_pipelines(): void {
    global $sequence, $mode;
    // Its cluster mode has no pipelines.
    if ($mode !== 'cluster')
        attempt('pipeline', fn($client) => $client->pipeline()->incr($sequence)->incr($sequence)->exec());
    attempt('multi', fn($client) => $client->multi()->incr($sequence)->incr($sequence)->exec());
}

take_in_pipelines();
stream_set_blocking(STDIN, false);
while (!feof(STDIN)) {
    attempt('incr', fn($client) => [$client->incr($sequence)]);
    usleep(2000);
    fread(STDIN, 1);
}
take_in_pipelines();
