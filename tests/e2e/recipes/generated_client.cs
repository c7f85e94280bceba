// Signs up, creates a reminder and works off a job with NSwag's client. Prints the job's id.
using System.Text.Json;
using System.Text.Json.Serialization;
using Belfry;

var http = new HttpClient();
var api = new Client(http) { BaseUrl = Environment.GetEnvironmentVariable("BELFRY_URL") };
var session = await api.SignUpAsync(new Signup { Username = "csharp", Password = "correct horse" });
http.DefaultRequestHeaders.Authorization = new("Bearer", session.Access_token);
await api.CreateReminderAsync(body: new NewReminder { Title = "Buy milk" });
await api.PutTopicAsync("csharp", body: new TopicSettings());
await api.PublishMessagesAsync(topic: "csharp", body: new() { Messages = [new() { Body = new { number = 21 } }] });
var job = (await api.ReceiveMessagesAsync("csharp", "workers", body: new() { Wait_ms = 20000 })).Messages.Single();
var result = new { doubled = 2 * ((JsonElement)job.Body).GetProperty("number").GetInt32() };
await api.AckMessagesAsync("csharp", "workers", body: new() { Acks = [new() { Receipt = job.Receipt, Result = result }] });
Console.WriteLine(job.Id);

namespace Belfry
{
    public partial class Client
    {
        static partial void UpdateJsonSerializerSettings(JsonSerializerOptions settings) =>
            settings.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull;
    }
}
