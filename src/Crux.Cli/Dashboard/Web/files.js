import { h } from './dom.js';
import { ago, badge, byName, card, filterBox, link, loaded, matches, notice, number, sentence, size, table } from './parts.js';

const pinnedMark = 1, maxNamed = 6;

const copies = file => file ? file.holders.length + file.moreHolders : 0;
const checksum = text => h('code.checksum', { title: text }, text);

export function filesPage(visit) {
  const [muster, listing] = ['muster', 'files'].map(path => visit.watch(path, {}, 5000));
  const files = new Map(listing.data?.files.map(it => [it.checksum, it]));
  const uses = Map.groupBy(muster.data?.flatMap(({ record }) => [record.checksum, ...record.files].map(sum => [sum, record.instance])) ?? [], ([sum]) => sum);
  const usersOf = file => uses.get(file.checksum)?.map(([, instance]) => instance).join(', ') ?? '–';
  const isComplete = listing.data && !listing.data.truncated && !listing.data.partial;
  return [
    card('Published programs', filterBox(visit, 'Find a name or checksum'), loaded(muster, records =>
      table(records.filter(({ record }) => matches(visit, record.instance, record.filename, record.checksum)), {
        Service: it => link('services', it.record.api),
        Version: it => [it.record.instance, notice(sentence(it.problem))],
        Starts: it => it.record.function || it.record.exec || it.record.filename,
        Size: it => size(it.record.sizeBytes),
        Copies: it => copies(files.get(it.record.checksum)) || (isComplete ? badge('none', 'bad') : '–'),
        Published: it => ago(it.record.publishedUnixMs),
        By: it => it.publisher,
      }, visit.state.filter ? 'No program matches.' : "Nothing is published. Start with 'crux publish PATH --as NAME'."))),
    card("Files in the nodes' caches", null, loaded(listing, data => [
      !isComplete && notice("This list is incomplete. See 'crux files ls'."),
      table(data.files.filter(it => matches(visit, it.checksum, usersOf(it))), {
        Checksum: it => h('span.inline', checksum(it.checksum), (it.marks & pinnedMark) > 0 && badge('pinned', 'busy')),
        'Part of': usersOf,
        Size: it => size(it.sizeBytes),
        'Held by': it => h('span.inline', it.holders.map(holder => holder.name).sort(byName).slice(0, maxNamed).map(name => link('flock', name)),
          copies(it) > maxNamed && `and ${number(copies(it) - maxNamed)} more`),
      }, 'There is no such file.'),
    ])),
  ];
}
