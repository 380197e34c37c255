create table visits (name varchar(20) primary key);
insert into visits values ('init');
