#!/usr/bin/env escript
%% A unique-ids node in Erlang, with a process for each request.
main(_) ->
    Line = io:get_line(""),
    spawn(fun() ->
        io:format("{\"src\":\"~s\",\"dest\":\"~s\",\"body\":{\"type\":\"~s_ok\",\"in_reply_to\":~s,\"id\":~b}}~n",
                  [field(Line, Name) || Name <- ["dest", "src", "type", "msg_id"]] ++ [rand:uniform(1 bsl 50)])
    end),
    main([]).

field(Line, Name) ->
    {match, [Value]} = re:run(Line, "\"" ++ Name ++ "\":\\s*\"?(\\w+)", [{capture, [1], list}]),
    Value.
