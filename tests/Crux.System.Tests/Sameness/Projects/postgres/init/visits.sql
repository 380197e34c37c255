create table visits (name text primary key);
insert into visits values ('init');
