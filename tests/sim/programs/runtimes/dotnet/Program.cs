// A unique-ids node in C#. System.Text.Json makes the runtime time a short loop at start-up.
using System.Text.Json;

while (Console.ReadLine() is { } line)
{
    _ = Task.Run(async () =>
    {
        var message = JsonSerializer.Deserialize<JsonElement>(line);
        var request = message.GetProperty("body");
        await Task.Delay(1);
        var type = request.GetProperty("type") + "_ok";
        var body = new { type, in_reply_to = request.GetProperty("msg_id"), id = Guid.NewGuid() };
        var reply = new { src = message.GetProperty("dest"), dest = message.GetProperty("src"), body };
        Console.WriteLine(JsonSerializer.Serialize(reply));
    });
}
