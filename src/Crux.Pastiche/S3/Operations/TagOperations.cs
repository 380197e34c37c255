using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;
using Microsoft.AspNetCore.Http;
using static Crux.Pastiche.S3.Protocol.S3Xml;

namespace Crux.Pastiche.S3.Operations;

/// <summary>The requests about the tags of an object, or without a key those of a bucket.</summary>
internal sealed class TagOperations(ObjectIndex index)
{
    public async Task GetAsync(S3Request request)
    {
        var tags =
            request.Key.Length > 0
                ? (await index.GetAsync(request.Bucket, request.Key, request.Aborted)).Tags
                : await index.FindBucketTagsAsync(request.Bucket, request.Aborted)
                    ?? throw new S3Exception(404, "NoSuchTagSet", "The bucket has no tags.");
        await WriteAsync(request.Response, Tags.Describe(tags));
    }

    public async Task PutAsync(S3Request request)
    {
        var maxCount = request.Key.Length > 0 ? S3Limits.MaxObjectTags : S3Limits.MaxBucketTags;
        await SetAsync(request, Tags.Read(await ReadAsync(request), maxCount));
    }

    public async Task DeleteAsync(S3Request request)
    {
        await SetAsync(request, []);
        request.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private Task SetAsync(S3Request request, Dictionary<string, string> tags)
    {
        ObjectRecord Retag(ObjectRecord? existing)
        {
            var record = new ObjectRecord(existing ?? throw S3Exception.NoSuchKey());
            record.Tags.Clear();
            record.Tags.Add(tags);
            return record;
        }
        return request.Key.Length > 0
            ? index.ChangeAsync(request.Bucket, [request.Key], Retag, request.Aborted)
            : index.SetBucketTagsAsync(request.Bucket, tags, request.Aborted);
    }
}
